# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Only the first server gets the options. The others learn them, and nobody logs a warning.
api_url() { echo "https://$(in_url "$(lan_address "$1")"):6443"; }
own_hosts 6 7 8 9
export KUBECONFIG=$WORK/h6/kubeconfig
token=settle.0123456789abcdef
pool_address() { k get service "$1" -o 'jsonpath={.status.loadBalancer.ingress[*].ip}'; }
quota() { ks "$1" get --raw /metrics | sed -n 's/^etcd_server_quota_backend_bytes //p'; }
vxlan_port() { k get --raw "/api/v1/nodes/h$1/proxy/healthz" > /dev/null && node_condition "$1" OptionsIgnored message; }
start_server 6 --token $token --api-vip "$(lan_address 90)" --load-balancer-pool "$(lan_address 200)-$(lan_address 210)" --max-store-size 64Mi --vxlan-port 4789
eventually 20 is_ready 6
start_server 7 --join "$(address 6)" --token $token
start_agent 9 --join "$(address 6)" --token $token --vxlan-port 4790
eventually_equal 30 2 voters_by 6
eventually_equal 30 67108864 quota 7
contains "the kubeconfig" "$(on 7 kubeconfig)" "$(api_url 90)"
eventually_equal 20 True node_condition 9 OptionsIgnored
contains "the agent's condition" "$(vxlan_port 9)" "vxlan-port=4790, but uses the cluster's vxlan-port=4789"
eventually 20 on 6 leader transfer h7
k create service loadbalancer first --tcp 1883
eventually_equal 20 "$(lan_address 200)" pool_address first
equal "warnings" "$(grep -h '^[WE] ' "$WORK"/h[679]/log || [ $? = 1 ])" ""

# A server that joins with another value says so.
start_server 8 --join "$(address 6)" --token $token --api-vip "$(lan_address 91)"
eventually_equal 40 True node_condition 8 OptionsIgnored
contains "the status" "$(on 8 status)" "settings: api-vip=$(lan_address 90) "

# A restart without options changes nothing, and a changed option changes all.
stop_daemon 6
start_server 6
eventually_equal 20 67108864 quota 6
eventually 20 "$KUBECTL" --server "$(api_url 90)" --request-timeout=2s get nodes
stop_daemon 7
start_server 7 --api-vip "$(lan_address 91)" --load-balancer-pool "$(lan_address 220)" --vxlan-port 4790
eventually_equal 40 False node_condition 8 OptionsIgnored
eventually_equal 40 False node_condition 9 OptionsIgnored
names_new_address() { on "$1" kubeconfig | grep -F "$(api_url 91)"; }
eventually 20 names_new_address 6
eventually 20 "$KUBECTL" --server "$(api_url 91)" --request-timeout=2s create service loadbalancer second --tcp 1883
eventually_equal 20 "$(lan_address 220)" pool_address second

# The address of a node does not replace the one that works.
stop_daemon 8
start_server 8 --api-vip "$(address 9)"
eventually_equal 40 True node_condition 8 OptionsIgnored
for n in 6 8; do contains "the status of h$n" "$(on $n status)" "settings: api-vip=$(lan_address 91) "; done

# An address that no server can hold shows in the status.
reports_no_holder() { on 6 status | grep -F "no Ready node holds the api-vip"; }
names_holder() { on 6 status | grep -F "holds the virtual address $(lan_address 91)" && ! reports_no_holder; }
eventually 30 names_holder
stop_daemon 8
start_server 8 --api-vip "$(either 192.0.2.10 2001:db8::10)"
eventually 40 reports_no_holder

# A follower tells a member that is down from one that is not.
eventually_equal 30 3 voters_by 6
eventually 20 on 7 leader transfer h6
state() { on 7 member list | awk -v name="h$1" '$1 == name {print $NF}'; }
eventually_equal 10 reachable state 8
crash 8
equal "the state of a server without power" "$(state 8)" silent
