# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Three servers behind one router, the agent 9 beside them, and the agent 20 outside.
# needs: curl
. "$TOP/tests/cluster/port_forward.sh"
own_hosts 6 7 8 9 10 20
make_router 6 7 8
use_router 9
for n in 7 9 20; do import_demo $n; done
export KUBECONFIG=$WORK/h6/kubeconfig
start_server 6 --advertise-address "$PUBLIC" --advertise-port 7006
eventually 20 is_ready 6
token=$(token_on 6 create --role server --uses 4)
start_agent 20 --join "$(forward_of 6)" --token "$token" --node-external-ip 203.0.113.20
for n in 7 8; do start_server $n --join "$(address 6)" --token "$token" --node-external-ip "$PUBLIC" --advertise-port 700$n; done
start_agent 9 --join "$(address 6)" --token "$token"
eventually 30 nodes_ready 6 5
eventually_equal 20 3 voters_by 6
equal "external addresses" "$(k get nodes -o 'jsonpath={..addresses[?(@.type=="ExternalIP")].address}')" "203.0.113.20 $PUBLIC $PUBLIC $PUBLIC"

equal "warnings" "$(on 7 kubeconfig --server "https://$(forward_of 7)" 2>&1 > "$WORK/h20/kubeconfig")" ""
outside() { host 20 "$KUBECTL" --kubeconfig "$WORK/h20/kubeconfig" "$@"; }
eventually 10 outside get nodes
token_on 20 create --role agent
for n in 7 9 20; do client_pod $n; done
eventually_equal 30 "6 7 8" forwards_in_rules 20
for n in 7 9 20; do eventually 10 pod_reaches_api $n; done
equal "forwards on the inside" "$(forwards_in_rules 7)$(forwards_in_rules 9)" ""

# The agent has only ever been given the first server's address.
crash 6
eventually 40 outside exec client20 -- true
eventually_equal 30 "7 8" forwards_in_rules 20
for n in 7 20; do eventually 20 pod_reaches_api $n; done

eventually 10 grep -qF "$(forward_of 8)" "$WORK/h20/data/agent.json"
crash 20
host 10 ip link del p20 2> /dev/null || true
boot 20
move_outside
start_agent 20
eventually 40 outside exec client20 -- true
for n in 9 20; do eventually 30 pod_reaches_api $n; done
