# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
# The steps follow the cluster's own signals, because the machine may be busy. The simulator checks the deadlines.
kn create -f - > /dev/null << YAML
---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}},
 template: {metadata: {labels: {app: web}}, spec: {terminationGracePeriodSeconds: 1, containers: [{name: nginx, image: nginx}]}}}}
YAML
kn create service clusterip web --tcp=80 > /dev/null
vip=$(kn get service web -o 'jsonpath={.spec.clusterIP}')
pod client box:1
eventually_equal 40 4 kn get daemonset web -o 'jsonpath={.status.numberReady}'
eventually_equal 20 Running state client
api_servers() { ks "${VIA:-1}" get endpointslice kubernetes -o 'jsonpath={.endpoints[*].addresses[*]}' | wc -w; }
eventually_equal 10 3 api_servers

dead=$(leader)
VIA=$(one_other_than "$dead")
export VIA
survivors="$(other_than "$dead") $AGENTS"
mkdir "$WORK/$CASE.trace"
NODE=$dead pod once box:1 'command: [sh, -c, "echo started >> /trace/log; exec sleep 7777"], volumeMounts: [{name: t, mountPath: /trace}]' \
  "restartPolicy: Never, volumes: [{name: t, hostPath: {path: $WORK/$CASE.trace}}]"
eventually_equal 20 Running state once
sync -f "$WORK/h$dead/data"  # its record says "running" from now on
kn delete pod once > /dev/null
own_page=http://$(kn get pods -l app=web --field-selector "spec.nodeName=h$dead" -o 'jsonpath={.items[0].status.podIP}')/

# Every node holds connections to the API; each must get an answer or a reset later, and none silence.
holders=()
for n in $survivors; do
  host "$n" python3 "$HERE/hold_connections.py" 10.43.0.1 443 "$WORK/$CASE.held$n" "$WORK/$CASE.go" &
  holders+=($!)
  eventually 10 test -e "$WORK/$CASE.held$n"
done

cut_at=$SECONDS
ip link set "p$dead" nomaster  # no FIN leaves a machine without power
power_cut "$dead"
ip link set "p$dead" nomaster
eventually_equal 10 2 api_servers
echo "the server left the Service within $((SECONDS - cut_at + 1)) s"
start_server "$dead"
while [ $((SECONDS - cut_at)) -lt 10 ]; do sleep 0.2; done
touch "$WORK/$CASE.go"
for holder in "${holders[@]}"; do wait "$holder" || fail "a connection to the API went on leading to the dead server"; done
lacks Endpoints "$(ks "$VIA" get endpoints kubernetes -o 'jsonpath={.subsets[*].addresses[*].ip}' 2> /dev/null)" "$(address "$dead")"
kn create configmap written-through-a-survivor > /dev/null
version() { ks "$VIA" get endpointslice kubernetes -o 'jsonpath={.metadata.resourceVersion}'; }
settled=$(version)
# shellcheck disable=SC2016
failed_connections() { kn exec client -- sh -c 'for i in $(seq 30); do nc -w 8 10.43.0.1 443 < /dev/null || echo failed; done' | wc -l; }
equal "failed connections from a Pod to the API" "$(failed_connections)" 0

# Alone, the server runs what it ran before, and nothing that it saw deleted.
page() { host "$1" curl -sS --max-time 8 "$2" | grep -q 'Welcome to nginx!'; }
eventually 10 page "$dead" "$own_page"

ks "$VIA" wait --for=condition=Ready=Unknown "node/h$dead" --timeout=180s --request-timeout=0 > /dev/null
for _ in $(seq 10); do
  for n in $survivors; do page "$n" "http://$vip/" || fail "h$n got no page"; done
done
equal "version of the API's endpoints" "$(version)" "$settled"
equal "ready nodes" "$(ks "$VIA" get nodes --no-headers | grep -cw Ready)" 3

ip link set "p$dead" master br0
eventually_equal 20 3 api_servers
eventually_equal 20 4 kn get daemonset web -o 'jsonpath={.status.numberReady}'
equal "starts of the deleted Pod" "$(wc -l < "$WORK/$CASE.trace/log")" 1
kn delete daemonset,pod --all --wait=false
