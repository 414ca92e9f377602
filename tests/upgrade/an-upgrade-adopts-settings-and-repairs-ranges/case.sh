# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The release keeps these options on each server, and lets a server that returns share its Pod range with a new node.
SERVERS="6 7 8"
own_hosts 6 7 8 9
export KUBECONFIG=$WORK/h6/kubeconfig
token=adopts.0123456789abcdef
options=(--api-vip 172.30.0.90 --load-balancer-pool 172.30.0.200-172.30.0.210)
start_released_with_token 6 $token "${options[@]}"
eventually 20 is_ready 6
for n in 7 8; do released start_server $n --join "$(address 6)" --token $token "${options[@]}"; done
eventually_equal 30 3 voters_by 6
eventually 20 nodes_ready 6 3
k create service loadbalancer broker --tcp 1883
pool_address() { k get service broker -o 'jsonpath={.status.loadBalancer.ingress[*].ip}'; }
eventually_equal 20 172.30.0.200 pool_address

restart() {  # restart N
  stop_daemon "$1"
  : > "$WORK/h$1/log"
  start_server "$1"
  eventually 30 is_ready "$1"
}
has_settings() { on "$1" status | grep 'settings: api-vip=172.30.0.90 .*load-balancer-pool=172.30.0.200-172.30.0.210'; }
ranges() { k get nodes -o 'jsonpath={range .items[*]}{.spec.podCIDR}{"\n"}{end}' | grep . | sort -u | wc -l; }

stop_daemon 8
eventually 20 k delete node h8
released start_agent 9 --join "$(address 6)" --token $token
eventually 30 nodes_ready 6 3
released start_server 8 "${options[@]}"
eventually 30 nodes_ready 6 4
equal "different ranges of four nodes under the release" "$(ranges)" 3

for n in $SERVERS 9; do
  stop_daemon "$n"
  : > "$WORK/h$n/log"
done
for n in $SERVERS; do start_server "$n" "${options[@]}"; done
start_agent 9
eventually_equal 90 4 ranges
eventually 60 nodes_ready 6 4
for n in $SERVERS; do eventually 30 has_settings "$n"; done
equal "warnings of the nodes that kept their range" "$(grep -h '^[WE] ' "$WORK"/h[67]/log | grep -v 'duplicate allocation' || [ $? = 1 ])" ""

# The options are no longer needed.
for n in $SERVERS; do restart "$n"; done
for n in $SERVERS; do eventually 30 has_settings "$n"; done
eventually 20 "$KUBECTL" --server https://172.30.0.90:6443 --request-timeout=2s get nodes
equal "the Service's address" "$(pool_address)" 172.30.0.200
equal "warnings of a rolling restart" "$(grep -h '^[WE] ' "$WORK"/h[678]/log || [ $? = 1 ])" ""
