# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: curl prometheus promtool
# A real Prometheus runs in a Pod with the shipped jobs, rules and role, and verifies every certificate with the cluster's CA.
first=${SERVERS%% *} last=$(echo "$SERVERS $AGENTS" | awk '{print $NF}')
host "$last" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$last/data" --run-dir /run/coracle > /dev/null
ks "$first" apply -f "$TOP/tools/monitoring/rbac.yaml" > /dev/null
sed 's/_interval: 1m/_interval: 2s/' "$TOP/tools/monitoring/prometheus.yaml" > "$WORK/prometheus.yaml"
ks "$first" -n monitoring create configmap prometheus --from-file="$WORK/prometheus.yaml" \
  --from-file="$TOP/tools/monitoring/alerts.yaml" > /dev/null
# The demo image has no C library, so the Pod borrows this machine's.
loader=$(ldd "$(command -v prometheus)" | grep -o '/[^ ]*/ld-[^ ]*')
ks "$first" -n monitoring create -f - > /dev/null << END
apiVersion: v1
kind: Pod
metadata: {name: prometheus}
spec:
  nodeName: h$last
  serviceAccountName: prometheus
  terminationGracePeriodSeconds: 0
  volumes:
  - {name: config, configMap: {name: prometheus}}
  - {name: program, hostPath: {path: "$(command -v prometheus)"}}
  - {name: libraries, hostPath: {path: "$(dirname "$(realpath "$loader")")"}}
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [/lib/$(basename "$(realpath "$loader")"), --library-path, /lib, /prometheus, --config.file=/config/prometheus.yaml,
              --storage.tsdb.path=/tmp/data]
    volumeMounts: [{name: config, mountPath: /config}, {name: program, mountPath: /prometheus}, {name: libraries, mountPath: /lib}]
END
pod_ip() { ks "$first" -n monitoring get pod prometheus -o 'jsonpath={.status.podIP}' | grep .; }
eventually 20 pod_ip
prometheus=http://$(in_url "$(pod_ip)"):9090
query() {  # query EXPRESSION [LABEL]: the values, or this label, of the results
  host "$last" curl -sS -m 20 --fail "$prometheus/api/v1/query" --data-urlencode "query=$1" | python3 -c '
import json, sys
results = json.load(sys.stdin)["data"]["result"]
print(*sorted(each["metric"][sys.argv[1]] if sys.argv[1] else each["value"][1] for each in results))' "${2:-}"
}
nodes=$(for n in $SERVERS $AGENTS; do echo "h$n"; done | xargs)
servers=$(for n in $SERVERS; do echo "$(url_host "$n"):6443"; done | sort | xargs)
ours="instance=~\"${nodes// /|}|${servers// /|}\""
ours=${ours//[][]/.}  # the brackets of IPv6
eventually_equal 60 "$servers" query "up{job=\"apiserver\",$ours} == 1" instance
for job in kubelet cadvisor probes; do eventually_equal 30 "$nodes" query "up{job=\"$job\",$ours} == 1" instance; done
# With the selectors of kube-prometheus's recording rules.
eventually_equal 30 "h$last" query 'irate(container_cpu_usage_seconds_total{image!="",pod="prometheus"}[5m]) > 0' instance
eventually_equal 30 "h$last" query 'container_network_receive_bytes_total{pod="prometheus"} > 10000' instance
eventually_equal 30 1 query 'sum(etcd_server_is_leader)'
eventually_equal 30 "$(($(wc -w <<< "$SERVERS") - 1))" query 'sum(coracle_raft_member_active) or vector(0)'
contains "the rules are loaded" "$(host "$last" curl -sS -m 20 "$prometheus/api/v1/rules")" CoracleNoLeader

for n in $SERVERS; do ks "$n" get --raw /metrics | promtool check metrics; done
for page in metrics metrics/cadvisor; do ks "$first" get --raw "/api/v1/nodes/h$last/proxy/$page" | promtool check metrics; done
if [ -n "$AGENTS" ]; then
  # An agent cannot know whether a user's certificate was revoked.
  pki=$WORK/h$first/data/pki
  contains "a certificate on an agent" \
    "$(curl -sS -m 20 --cacert "$pki/ca.crt" --cert "$pki/admin.crt" --key "$pki/admin.key" "https://$(url_host "$last"):10250/metrics")" \
    "use a bearer token"
fi

# The Leases follow the leader, and the new one reports the old one.
holders() { ks "$1" -n kube-system get lease kube-scheduler kube-controller-manager -o 'jsonpath={.items[*].spec.holderIdentity}'; }
holds_leases() { local now; now=$(leader) && [ "$(holders "$now")" = "h$now h$now" ]; }
eventually 20 holds_leases
if [ "$(wc -w <<< "$SERVERS")" -ge 3 ]; then
  old=$(leader)
  kill_daemon "$old"
  eventually 30 holds_leases
  eventually_equal 30 "h$old" query 'ALERTS{alertname="CoracleMemberDown"}' member
  start_server "$old"
  settle
fi
ks "$first" delete -f "$TOP/tools/monitoring/rbac.yaml" --wait=false --ignore-not-found > /dev/null
