# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# One server behind a router. Its agent finds out on which side it is, with and without advertise-address.
# needs: curl
. "$TOP/tests/cluster/port_forward.sh"
own_hosts 6 10 20
make_router 6
import_demo 20
export KUBECONFIG=$WORK/h6/kubeconfig
advertised() { k get endpointslice kubernetes -o 'jsonpath={.metadata.annotations.coracle\.io/forwarded-servers}'; }
certificate() { grep -o '"certificate":"[^"]*' "$WORK/h20/data/agent.json"; }
reboot_agent() {
  crash 20
  host 10 ip link del p20 2> /dev/null || true
  boot 20
}
works() {  # works FORWARDS
  eventually 40 k exec client20 -- true
  eventually_equal 20 "$1" forwards_in_rules 20
  eventually 10 pod_reaches_api 20
}

# The server does not know of the forward, and the agent has it by name.
start_server 6 --certificate-life 15s
eventually 20 is_ready 6
echo "$PUBLIC site.example" > "$WORK/h20/hosts"
host 20 mount --bind "$WORK/h20/hosts" /etc/hosts
start_agent 20 --join site.example:7006 --token "$(token_on 6 create --role agent)"
client_pod 20
works 6
for _ in 1 2; do eventually 40 prints_other_than "$(certificate)" certificate; done
reboot_agent
move_outside
start_agent 20
works 6

stop_daemon 6
start_server 6 --certificate-life 1d --advertise-address "$PUBLIC" --advertise-port 7006
eventually_equal 20 "$(address 6)=$(forward_of 6)" advertised
works 6
reboot_agent
use_router 20
start_agent 20
works ""
reboot_agent
move_outside
start_agent 20
works 6

# With hairpin NAT the remembered forward also works inside, but Pods need not take it.
ip=$(either ip ip6)
host 10 nft "add rule $ip router in tcp dport 7006 dnat to $(url_host 6):6443; add rule $ip router out iifname eth0 masquerade"
reboot_agent
use_router 20
start_agent 20
works ""

stop_daemon 6
start_server 6
eventually 20 is_ready 6
eventually_equal 20 "" advertised
works ""
