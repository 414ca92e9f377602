# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# First the only server and then its agent get their cards back from older images.
own_hosts 6 7
export KUBECONFIG=$WORK/h6/kubeconfig
status() { host 7 "$CORACLE" status --data-dir "$WORK/h7/data" --run-dir /run/coracle --pid-file "$WORK/h7/coracle.pid" "$@"; }
take_image() { stop_daemon "$1"; rm -rf "$WORK/image$1"; cp -a "$WORK/h$1/data" "$WORK/image$1"; }
put_image() { crash "$1"; rm -rf "$WORK/h$1/data"; mv "$WORK/image$1" "$WORK/h$1/data"; boot "$1"; }
page() { curl -sf --max-time 2 "http://$(url_host 7):$1/a"; }
servers_on_agent() { host 7 pgrep -cx httpd; }
serve() {  # serve NAME PORT
  eventually 10 ks 6 get serviceaccount default
  ks 6 create -f - << END
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: h7
  terminationGracePeriodSeconds: 1
  volumes: [{name: page, configMap: {name: page}}]
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [httpd, -f, -p, "80", -h, /www]
    ports: [{containerPort: 80, hostPort: $2}]
    volumeMounts: [{name: page, mountPath: /www}]
END
}
refuses "the daemon on this device is stopped" status
host 7 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h7/data" --run-dir /run/coracle
start_server 6
eventually 10 is_ready 6
start_agent 7 --join "$(address 6)" --token "$(token_on 6 create)"
ks 6 create configmap page --from-literal=a=first
serve old 8080
eventually_equal 30 first page 8080

take_image 6
eventually 10 eval '! status'
refuses "no connection to a server" status
start_server 6
eventually 10 is_ready 6
seq 50 | sed 's/.*/{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "filler-&"}}/' | ks 6 create --validate=false -f -
ks 6 patch configmap page -p '{"data": {"a": "lost"}}'
serve lost 8081
eventually_equal 30 lost page 8081
put_image 6
start_server 6
eventually_equal 30 first page 8080
eventually_equal 30 1 servers_on_agent
ks 6 patch configmap page -p '{"data": {"a": "second"}}'
eventually_equal 30 second page 8080

take_image 7
start_agent 7
ks 6 delete pod old
serve new 8082
eventually_equal 30 second page 8082
put_image 7
start_agent 7
eventually_equal 30 second page 8082
eventually_equal 30 1 servers_on_agent
summary() { status -o json | python3 -c 'import json, sys; d = json.load(sys.stdin); print(d["agent"]["name"], *[p["name"] for p in d["pods"]])'; }
eventually_equal 10 "h7 new" summary
contains "status" "$(status)" "server: $(url_host 6):6443"

ks 6 delete pod new
on 6 node revoke h7
is_named() { { status 2>&1 || true; } | grep "coracle agent --join SERVER --token TOKEN"; }
eventually 30 is_named
