# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by cases with servers behind a port forward. The router 10 forwards port 700N of $PUBLIC to the API of host N, without
# hairpin NAT, and drops all else from outside. Host 20 is outside.
. "$TOP/tests/cluster/nat.sh"
. "$TOP/tests/cluster/static_pods.sh"
PUBLIC=$(either 198.51.100.1 2001:db8::1) OUTSIDER=$(either 198.51.100.20 2001:db8::20)

forward_of() { echo "$(in_url "$PUBLIC"):700$1"; }
use_router() { host "$1" ip route add default via "$(address 10)"; }
move_outside() {  # after each boot of host 20
  ip link set p20 netns "$(cat "$WORK/h10/init")"
  host 10 ip link set p20 master wan up
  host 20 ip addr flush dev eth0 scope global
  add_address 20 "$OUTSIDER"
  host 20 ip route add default via "$PUBLIC"
}
make_router() {  # make_router SERVER...
  local n ip
  ip=$(either ip ip6)
  host 10 ip link add name wan address 02:00:00:00:00:fd up type bridge
  add_address 10 "$PUBLIC" wan
  enable_forwarding 10
  host 10 nft "add table $ip router; add chain $ip router in { type nat hook prerouting priority dstnat; }
    add chain $ip router out { type nat hook postrouting priority srcnat; }; add rule $ip router out oifname wan masquerade
    add chain $ip router through { type filter hook forward priority filter; }
    add rule $ip router through ct status dnat accept; add rule $ip router through iifname wan ct state new drop"
  for n; do
    host 10 nft "add rule $ip router in iifname wan $ip daddr $PUBLIC tcp dport 700$n dnat to $(url_host "$n"):6443"
    use_router "$n"
  done
  move_outside
}

client_pod() {  # client_pod N
  eventually 20 k run "client$1" --image coracle.local/demo:1 --overrides "{\"spec\":{\"nodeName\":\"h$1\"}}" -- sleep 9999
  k wait --for=condition=Ready "pod/client$1" --timeout=60s
}
# Each of many connections from the network of that node's Pod to the Service kubernetes is answered.
pod_reaches_api() {
  local pid
  pid=$(host "$1" pgrep -f '^sleep 9999') || return
  host "$1" nsenter -n -t "$pid" curl -fsS --fail-early --http1.1 -H 'Connection: close' --connect-timeout 2 --cacert "$WORK/h6/data/pki/ca.crt" \
    "https://$(either 10.43.0.1 '[fd43::1]')/livez?"{1..12}
}
forwards_in_rules() { host "$1" nft list table "$(either ip ip6)" coracle | { grep -o "$PUBLIC \. 700." || true; } | sed 's/.*700//' | sort -u | xargs; }
