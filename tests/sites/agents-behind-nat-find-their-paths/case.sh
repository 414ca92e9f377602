# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
# Servers 6, 7 and 8. The routers 10 and 12 of the agents 11 and 13 keep ports, and the router 14 of the agent 15 draws them at random.
own_hosts 6 7 8 10 11 12 13 14 15
NAT=persistent make_site 10 11
NAT=persistent make_site 12 13
make_site 14 15
found_cluster --pod-encryption wireguard
for n in 7 8; do join_as server $n; done
for n in 11 13 15; do join_as agent $n; done
nodes="6 7 8 11 13 15"
start_capture 10
# shellcheck disable=SC2086
run_pods $nodes
for from in $nodes; do
  for to in $nodes; do for family in $FAMILIES; do eventually 10 reaches "$from" "$to" "$family"; done; done
done
start_stream 11 13
start_stream 15 11
eventually_equal 30 13 next_hop 11 13
equal "the next hop through random NAT" "$(next_hop 15 11) $(next_hop 11 15)" "6 6"
report=$(network_check 11)
contains "the check" "$report" "h13 wireguard 1420 ok"
contains "the check" "$report" "h15 wireguard via h6 1420 ok"
equal "conditions" "$(for n in $nodes; do degraded "$n"; done)" ""

# Services, client addresses and policies, also through the relay.
kw expose pod web15 --port 80 --target-port 8080 --type NodePort --overrides '{"spec":{"ipFamilyPolicy":"PreferDualStack"}}'
read -r node_port cluster_ips <<< "$(kw get service web15 -o 'jsonpath={.spec.ports[0].nodePort} {.spec.clusterIPs[*]}')"
for ip in $cluster_ips; do
  eventually_equal 10 web15 host 13 curl -sm 1 --noproxy '*' "http://$(in_url "$ip")"
  contains "the client's address" "$(get_from 13 "$(in_url "$ip")/cgi-bin/client" 10)" "$(pod_address 13 "$([[ $ip = *:* ]] && echo 6 || echo 4)")]"
done
for at in "$(pod_url 15)" "$(url_host 7):$node_port"; do eventually_equal 10 web15 host 13 curl -sm 1 --noproxy '*' "http://$at"; done
kw create -f - << 'YAML'
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: from-11},
 spec: {podSelector: {matchExpressions: [{key: run, operator: In, values: [web6, web15]}]}, ingress: [{from: [{podSelector: {matchLabels: {run: web11}}}]}]}}
YAML
for family in $FAMILIES; do
  eventually 5 is_cut_off 13 15 "$family"
  eventually 5 reaches 11 15 "$family"
  eventually 5 reaches 15 13 "$family"
done
kw delete networkpolicy from-11

# A node's root sends from its own range and from another's, directly and through the relay, and to the network behind a peer.
pause_daemon 13
host 13 nft flush ruleset
host 13 wg set wg.coracle0 peer "$(published_key 7)" allowed-ips "$(pod_address 7),$(address 8)"
host 13 ip route add "$(address 8)" dev wg.coracle0
note_sources="add table inet seen; add set inet seen from { type ipv${FAMILY:-4}_addr; flags dynamic; }
  add chain inet seen in { type filter hook input priority 0; }; add rule inet seen in udp dport 9 add @from { $(either ip ip6) saddr }"
send_from() {
  host 13 python3 -c 'import socket, sys
s = socket.socket(socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
s.bind((sys.argv[1], 0))
s.sendto(b"x", (sys.argv[2], 9))' "$@"
}
sources() { "$@" nft list set inet seen from | sed -n 's/.*elements = { \(.*\) }/\1/p'; }
host 8 nft "$note_sources"
send_from "$(pod_address 13)" "$(address 8)"
for to in 7 15; do
  in_pod $to nft "$note_sources"
  for n in 11 6 13; do send_from "$(pod_address $n)" "$(pod_address $to)"; done
  eventually_equal 5 "$(pod_address 13)" sources in_pod $to
done
equal "packets that left the Pod network" "$(sources host 8)" ""
host 13 ip route del "$(address 8)"
resume_daemon 13
capture_is_encrypted 10

stop_daemon 11
start_agent 11
eventually 20 network_check 11
equal "the paths after a restart" "$(next_hop 11 13) $(next_hop 11 15)" "13 6"
echo "longest stalls so far: $(longest_stall 11) and $(longest_stall 15) ms"

host 6 nft 'add table inet host; add chain inet host through { type filter hook forward priority 0; policy drop; }
  add rule inet host through iifname coracle0 accept; add rule inet host through oifname coracle0 accept'
eventually 10 is_degraded 6 "the interface wg.coracle0"
heals "a relay that does not forward" 13 15
host 6 nft delete table inet host
relay=node-restriction.kubernetes.io/wireguard-relay
kw label node h7 h8 $relay=false
for n in 11 13; do eventually_equal 10 6 next_hop $n 15; done
kw label node h7 h8 $relay-
stream_goes_on 15

crash 6
# shellcheck disable=SC2034
API=7
heals "a dead relay" 11 15
heals "a dead relay of an idle pair" 13 15
stream_goes_on 15

change_public_address 12 112
heals "a new address on a direct path" 11 13
heals "the same, from a server" 8 13
eventually_equal 60 13 next_hop 11 13
change_public_address 14 114
heals "a new address behind a relay" 13 15
for n in 11 15; do stream_goes_on $n; done

boot 6
start_server 6
eventually 30 host 6 pgrep -x httpd
heals "a relay that has rebooted" 6 15
old=$(peers_of 11 public-key)
kw annotate node --all coracle.io/rotate-wireguard-key=1
has_new_key() { [ "$(peers_of 11 public-key)" != "$old" ]; }
eventually 30 has_new_key
heals "new keys everywhere" 11 15
for n in 11 15; do stream_goes_on $n; done
echo "longest stalls: $(longest_stall 11) and $(longest_stall 15) ms"
