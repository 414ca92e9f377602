# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
# The router forwards a UDP port to the servers 7 and 8, but none to 6. The agent 9 is beside them, and 20 is outside.
. "$TOP/tests/cluster/port_forward.sh"
own_hosts 6 7 8 9 10 20
make_router 6 7 8
use_router 9
found_cluster --pod-encryption wireguard --advertise-address "$PUBLIC" --advertise-port 7006
for n in 7 8; do
  host 10 nft "add rule $(either ip ip6) router in iifname wan udp dport 5182$n dnat to $(address $n)"
  join_as server $n --node-external-ip "$PUBLIC" --advertise-port 700$n --wireguard-port 5182$n
done
join_as agent 9
JOIN=$(forward_of 6) join_as agent 20
run_pods 6 7 9 20
for n in 7 6 9; do
  heals "from outside to h$n" 20 $n
  heals "from h$n to outside" $n 20
done
for n in 9 20; do network_check $n; done
contains "the endpoint on the inside" "$(peers_of 9 endpoints)" "$(url_host 7):51827"
crash 7
heals "without one relay" 20 9
