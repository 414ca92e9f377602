# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
mkdir -p "$WORK/h2/pods"
static_pod static mirrored > "$WORK/h2/pods/static.yaml"
HOST_PORT=8081 static_pod web scheduled 'nodeName: h2' | kn create -f - > /dev/null
kn expose pod web --port 80 --target-port 8080 --cluster-ip 10.96.7.7 > /dev/null
eventually_equal 15 mirrored kn logs static-h2
kn wait --for=condition=Ready pod/web pod/static-h2 --timeout=60s > /dev/null
eventually 70 grep -q "EndpointSlice.*\"name\":\"web-.*\"namespace\":\"$NS\".*\"ready\":true" "$WORK/h2/data/memory"

crash 2
boot 2
filter 2 "ip saddr 172.30.0.254 drop" ""
start_node 2
eventually_equal 20 mirrored fetch 1 "$(address 2):8080"
eventually_equal 20 scheduled fetch 1 "$(address 2):8081"
eventually_equal 10 scheduled fetch 2 10.96.7.7

# The control plane notices by the Lease, while the other node's keeps it Ready.
condition() { k get node "$1" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'; }
until [ "$(condition h2)" = Unknown ]; do equal "h1" "$(condition h1)" True; sleep 3; done
mend 2
eventually_equal 30 True condition h2
kn wait --for=condition=Ready pod/web pod/static-h2 --timeout=60s > /dev/null
equal "restarts" "$(kn get pod web -o 'jsonpath={.status.containerStatuses[0].restartCount}')" 1
rm "$WORK/h2/pods/static.yaml"
kn wait --for=delete pod/static-h2 --timeout=60s > /dev/null
