# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Two gateways and a third server with disable-agent, which runs as an ordinary user and finds no crun. It votes, has no Node,
# stays out of the Service `kubernetes`, and gives leadership to a gateway. Later it gets an agent.
SERVERS="6 7 8"
own_hosts 6 7 8
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
start_server 7 --join "$(address 6)" --token "$(token_on 6 create --role server)"

host 8 sh -ec "install -d -o nobody /run/coracle /run/data; cp '$CORACLE' /run/program"
host 8 setpriv --reuid nobody --regid nogroup --clear-groups /run/program server --disable-agent --data-dir /run/data \
  --node-name h8 --crun /nonexistent --join "$(address 6)" --token "$(token_on 6 create --role server)" < /dev/null >> "$WORK/h8/log" 2>&1 &
disown $!
on 8 health --wait --timeout 2m
all_vote() { [ "$(on 6 member list | grep -c voter)" = 3 ]; }
eventually 20 all_vote
eventually_equal 20 "h6 h7" ks 8 get nodes -o 'jsonpath={.items[*].metadata.name}'
api_endpoints() { ks "$1" get endpointslice kubernetes -o 'jsonpath={.endpoints[*].addresses[0]}'; }
eventually_equal 20 "$(address 6) $(address 7)" api_endpoints 8
lacks "links of the server without an agent" "$(host 8 ip -o link)" coracle
refuses disable-agent host 8 "$CORACLE" image ls --run-dir /run/coracle

handovers() { [ "$(grep -c 'transferring leadership' "$WORK/h8/log")" -ge 1 ]; }
gateway_leads() { [ "$(leader)" != 8 ]; }
eventually 10 on 6 leader transfer h8
eventually 20 handovers
eventually 20 gateway_leads

crash 6
eventually 20 ks 7 create configmap without-the-first
eventually_equal 20 "$(address 7)" api_endpoints 8
eventually_equal 20 7 leader_by 7

host 8 setpriv --reuid nobody --regid nogroup --clear-groups /run/program stop --data-dir /run/data
host 8 cp -r /run/data/. "$WORK/h8/data"
start_server 8
on 8 health --wait --timeout 2m
eventually_equal 20 "$(address 7) $(address 8)" api_endpoints 8
equal "distinct Pod networks" "$(ks 8 get nodes -o 'jsonpath={range .items[*]}{.spec.podCIDR}{"\n"}{end}' | sort -u | grep -c /)" 3
