# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: node chromium
# The screenshots are left in $WORK.
own_hosts 5 9 10
make_site 9 10
host 5 mount -t tmpfs -o size=4g tmpfs "$WORK/h5/data"
for n in 1 2 3 4 5; do
  host "$n" sh -ec "cd /sys/class; mount -t tmpfs tmpfs thermal; mkdir thermal/thermal_zone0; cd thermal/thermal_zone0
    echo cpu-thermal > type; echo $((n == 5 ? -7500 : 44000 + n * 2100)) > temp"
done
start_agent 5 --join "$(address 1)" --token "$(new_token agent)" --metered
eventually 30 nodes_ready 1 5
"$CORACLE" image load "$WORK/demo.tar" --node h4
k apply -f - << END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: broker}
spec:
  selector: {matchLabels: {app: broker}}
  template:
    metadata: {labels: {app: broker}}
    spec:
      nodeSelector: {kubernetes.io/hostname: h4}
      containers: [{name: main, image: "coracle.local/demo:1", command: [sleep, "9999"], volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}}]
END
stop_daemon 1
start_server 1 --backup-interval 10s
settle
on 1 leader transfer h2

"$CORACLE" ui --no-browser > "$WORK/url" &
page_server=$!
eventually 10 test -s "$WORK/url"
coproc BROWSER { NODE_PATH=$TOP/build/node-tools/node_modules node "$TOP/tests/laptop/$CASE/browser.cjs" "$(cat "$WORK/url")" "$WORK"; }
browser() {  # browser STEP ARGUMENTS...: a function of browser.cjs
  local answer
  printf '%s\t%s\t%s\n' "$@" >&"${BROWSER[1]}"
  read -r answer <&"${BROWSER[0]}"
  equal "$*" "$answer" ok
}

browser shows '#workloads' "1 of 1 Pods ready"
browser shows '#nodes' "direct, metered"
browser shows '#nodes' "-7 °C"
browser shows '#volumes' "default/data-broker-0"
browser shows '#backups' "just now"
browser shows h1 "The site is healthy"
browser photograph healthy

k create -f - << END
apiVersion: v1
kind: Event
metadata: {name: hostile}
involvedObject: {kind: "<img src=x onerror=alert(1)>", name: "</td><script>alert(2)</script>"}
type: Warning
reason: "<b>bold</b>"
message: "<a href='javascript:alert(3)'>x</a> \u202e \e[2J $(printf 'W%.0s' {1..900})"
END
k run unschedulable --image coracle.local/demo:1 --overrides '{"spec": {"nodeSelector": {"no": "where"}}}'
browser shows '#warnings' "</td><script>alert(2)</script>"
browser shows '#workloads' "Unschedulable"
browser photograph hostile
k delete pod/unschedulable event/hostile
browser shows h1 "The site is healthy"

crash 2
browser shows '#servers' "down"
browser shows '#nodes' "NotReady"
browser shows h1 "The site has failures"
browser photograph dead-server

for n in $(seq 195); do echo "{\"apiVersion\": \"v1\", \"kind\": \"Node\", \"metadata\": {\"name\": \"gateway-$n\"}}"; done | k create -f - > /dev/null
browser shows '#nodes' "4 of 200 ready"
browser photograph many-nodes
browser click "Show all 200"
browser shows '#nodes' gateway-195
browser click "Show fewer"

crash 3
browser shows '#servers' "no quorum"
browser reload
browser shows '#servers' "no quorum"
crash 1
browser shows h1 "The cluster cannot be read"
browser photograph unreachable
for n in 1 2 3; do boot "$n"; start_server "$n"; done
settle
k get nodes -o name | grep gateway | xargs "$KUBECTL" delete --wait=false > /dev/null
start_agent 10 --join "$(address 1)" --token "$(new_token agent)"
browser shows '#nodes' "6 of 6 ready"
browser shows '#nodes' "behind NAT"
kill $page_server
browser shows header "has ended"
browser close
