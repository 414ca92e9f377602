# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: wireguard curl
# The link behind the router 10 carries 1,280 bytes, and passes neither fragments nor ICMP. No node's own link shows that.
own_hosts 6 10 11 12 13
for n in 10 12; do make_site $n $((n + 1)); done
narrow() {
  host "$1" nft 'add table inet narrow; add chain inet narrow in { type filter hook prerouting priority -450; }
    add rule inet narrow in meta length > 1280 meta l4proto != tcp drop
    add rule inet narrow in ip frag-off & 0x3fff != 0 drop; add rule inet narrow in exthdr frag exists drop
    add rule inet narrow in ip protocol icmp drop; add rule inet narrow in icmpv6 type packet-too-big drop'
}
route_mtu() { host "$1" ip route get fibmatch "$(pod_address "$2")" | sed -n 's/.* mtu \([0-9]*\).*/\1/p'; }
narrow 10
found_cluster --pod-encryption wireguard
for n in 11 13; do join_as agent $n; done
run_pods 6 11 13
for family in $FAMILIES; do
  for pair in '11 6' '6 11' '11 13' '13 11'; do
    # shellcheck disable=SC2086
    gets_large_file $pair "$family"
  done
done
# TCP works from the start. A large datagram needs the result of the probes, and a size fails only after three of them.
route_mtus() { echo "$(route_mtu 11 6) $(route_mtu 6 11) $(route_mtu 6 13)"; }
eventually_equal 10 "1200 1200 1420" route_mtus
in_pod 11 busybox ping -c 1 -s "$(either 4000 1000)" "$(pod_address 13)"
contains "the check" "$(network_check 13)" "h11 wireguard via h6 1200 ok"

# A path that shrinks under an open connection, and grows again. Only IPv4 can go below 1,280 bytes then.
start_stream 13 6
narrow 12
eventually_equal 40 1200 route_mtu 13 6
[ "$FAMILIES" = 6 ] || stream_goes_on 13
host 12 nft delete table inet narrow
contains "the check" "$(network_check 13)" "h6 wireguard 1420 ok"

# The node's own link is narrow. IPv6 needs 1,280 bytes inside the tunnel.
host 13 ip link set eth0 mtu 1280
host 12 ip link set p13 mtu 1280
eventually_equal 10 1200 route_mtu 13 6
for family in $FAMILIES; do gets_large_file 13 6 "$family"; gets_large_file 6 13 "$family"; done
in_pod 13 busybox ping -c 1 -s 1000 "$(pod_address 6 6)"
