# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: curl
# Two servers fill cluster-cidr, and an agent waits. Host 9 is outside the cluster. tests/sites has the case with tunnels.
. "$TOP/tests/cluster/pod_ranges.sh"
own_hosts 6 7 8 9
found_cluster --pod-encryption none
join_as server 7
start_agent 8 --join "$(address 6)" --token "$(token_on 6 create)"
run_pods 6 7
start_stream 6 7
remedy='kubectl annotate --overwrite servicecidr kubernetes coracle.io/pod-cidrs='
eventually 10 node_events CIDRNotAvailable
contains "the Event" "$(node_events CIDRNotAvailable)" "$remedy"
eventually 10 grep -F "$remedy" "$WORK/h8/log"
refuses "$remedy" on 8 status

API=$((13 - $(leader_by 6)))  # the follower
refuses "overlaps cluster-cidr" set_pod_ranges "fd42::/48,$ADDED"
set_pod_ranges "$ADDED"
eventually 20 kw wait --for=condition=Ready node/h8
equal "the agent's ranges" "$(pod_ranges_of 8)" "$(either '10.80.0.0/24 ' '')fd42:0:1::/64"
run_pods 8
refuses "node h8 uses" kw annotate servicecidr kubernetes coracle.io/pod-cidrs-
refuses "holds the added Pod ranges" kw delete servicecidr kubernetes
kw delete --raw /apis/networking.k8s.io/v1/servicecidrs || true
kw create -f - <<< "{apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, metadata: {name: late}, spec: {cidrs: ['fd42:0:1:9::/112']}}"
eventually_equal 10 InvalidRange kw get servicecidr late -o 'jsonpath={..reason}'
sources_are_kept 7 8
stream_goes_on 6
lacks "the logs" "$(cat "$WORK"/h[678]/log)" restarting

for n in 6 8; do kw expose pod web$n --port 80 --target-port 8080; done
service6=$(kw get service web6 -o 'jsonpath={.spec.clusterIP}') service8=$(kw get service web8 -o 'jsonpath={.spec.clusterIP}')
eventually_equal 10 web8 get_from 7 "$(in_url "$service8")"
kw create -f - << 'YAML'
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: six-and-eight},
 spec: {podSelector: {}, ingress: [{from: [{podSelector: {matchExpressions: [{key: run, operator: In, values: [web6, web8]}]}}]}]}}
YAML
eventually 10 is_cut_off 7 8
sources_are_kept 6 8
kw delete networkpolicy six-and-eight

host 9 busybox httpd -p 8080 -h "$WORK/h9"
resolves() { in_pod 8 busybox nslookup "-type=$1" "$2" "$(either 10.43.0.10 fd43::a)" | grep -F "$3"; }
check_agent() {
  sources_are_kept 6 8
  eventually_equal 10 "$(pod_address 8)" client_seen_at 8 "$(in_url "$service6")"
  eventually 10 resolves "$(either a aaaa)" web6.default.svc.cluster.local "$service6"
  get_from 8 "$(url_host 9):8080/init" 10  # It has no route to Pods, so this needs masquerading.
}
check_agent
refuses NXDOMAIN in_pod 8 busybox nslookup "$(either 10.80.9.9 fd42:0:1:9::9)" "$(either 10.43.0.10 fd43::a)"

for n in 8 7 6; do stop_daemon $n; done
crash 8
boot 8
start_agent 8
eventually 30 host 8 pgrep -x httpd
check_agent

# The range is replaced while its only node is away.
stop_daemon 8
for n in 6 7; do start_server $n; done
eventually 20 kw delete node h8
set_pod_ranges "$(either 10.81.0.0/16, '')fd42:0:2::/48"
start_agent 8
gateways() { host 8 ip -o addr show dev coracle0 scope global | awk '{print $4}' | xargs; }
eventually_equal 20 "$(either '10.81.0.1/24 ' '')fd42:0:2::1/64" gateways
