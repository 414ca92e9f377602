# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
own_hosts 6 7 10 11
make_site 10 11
found_cluster
PATH=$PATH_WITHOUT_WIREGUARD join_as agent 7
join_as agent 11
run_pods 6 7 11
contains "the check through NAT" "$(failed_check 11)" "only WireGuard crosses NAT"
filter 7 'meta length > 1300 meta l4proto { icmp, ipv6-icmp } drop; udp dport 10053 drop' 'tcp dport 443 drop'
report=$(failed_check 7)
for part in "set pod-mtu to 1300" "open UDP and TCP port 10053" "TCP port (6443)"; do contains "the check" "$report" "$part"; done
mend 7

filter 6 'udp dport 51820 drop' ''
stop_daemon 6
start_server 6 --pod-encryption wireguard
if ! host 7 ip link add trial type wireguard && ! PATH=$PATH_WITHOUT_WIREGUARD command -v wireguard-go; then
  eventually 20 is_degraded 7 "the kernel lacks CONFIG_WIREGUARD, and wireguard-go is not installed"
  is_cut_off 7 6
  is_cut_off 6 7
  contains "the check" "$(failed_check 6)" "it has published no WireGuard key"
fi
eventually 30 is_degraded 11 "no relay answers"
contains "the check" "$(failed_check 11)" "open UDP port 51820 on h6"
mend 6
heals "an opened port" 6 11
eventually_equal 40 "" degraded 11

stop_daemon 7
host 7 python3 -c 'import socket, time; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(("", 51821)); time.sleep(999)' &
eventually 5 host 7 sh -c 'ss -Hlun | grep :51821'
start_agent 7 --wireguard-port 51821
eventually 20 is_degraded 7 "UDP port 51821"
host 7 kill "$(host 7 pgrep -x python3)"
heals "a port that is free again" 11 7
eventually_equal 10 "" degraded 7

filter 7 'iifname wg.coracle0 drop' ''
contains "the check" "$(failed_check 6)" "firewalls accept all from wg.coracle0"
mend 7
# shellcheck disable=SC2016
for damage in 'ip link del wg.coracle0' 'ip link set wg.coracle0 down' 'ip route flush dev wg.coracle0; ip addr flush dev wg.coracle0' \
  'nft flush ruleset' 'for key in $(wg show wg.coracle0 peers); do wg set wg.coracle0 peer $key remove; done' \
  'for pid in $(pgrep -x wireguard-go); do kill -9 $pid; done' 'for pid in $(pgrep -x wireguard-go); do kill -STOP $pid; done'; do
  host 7 sh -ec "$damage"
  heals "$damage" 7 11
  eventually 5 host 7 nft list table ip coracle_wireguard
done
