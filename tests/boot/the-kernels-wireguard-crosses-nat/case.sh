# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-x86_64 qemu-armv7
# A server, and two agents behind routers that keep ports. Each boot is in 1970, so the date of a handshake goes back.
. "$TOP/tests/boot/three_boards.sh"
router() { ip netns exec "router$1" "${@:2}"; }
make_router() {  # make_router N: between device N and the LAN
  ip netns add "router$1"
  ip link add "site$1" up type bridge
  ip link set "tap$1" master "site$1"
  ip link add "inside$1" up master "site$1" type veth peer name lan netns "router$1"
  ip link add "outside$1" up master lan0 type veth peer name wan netns "router$1"
  printf '%s\n' 'interface lan' 'start 192.168.1.10' 'end 192.168.1.10' 'option subnet 255.255.255.0' 'option router 192.168.1.1' \
    'lease_file /dev/null' "pidfile $PWD/dhcp$1.pid" > udhcpd.conf
  router "$1" sh -ec "ip addr add 192.168.1.1/24 dev lan; ip addr add 172.30.0.2$1/24 dev wan; ip link set lan up; ip link set wan up
    echo 1 > /proc/sys/net/ipv4/ip_forward; busybox udhcpd udhcpd.conf"
  router "$1" nft 'add table site; add chain site out { type nat hook postrouting priority srcnat; }; add rule site out oifname wan masquerade
    add chain site in { type filter hook input priority 0; }; add rule site in iifname wan drop
    add chain site through { type filter hook forward priority 0; }; add rule site through tcp dport 8080 counter; add rule site through udp dport 8472 counter'
}
remove_routers() {
  local n
  for n in 2 3; do
    kill "$(cat "dhcp$n.pid")"
    ip link set "tap$n" master lan0
    ip link del "site$n"
    ip netns del "router$n"
  done
}
trap remove_routers EXIT
images=([1]=qemu-x86_64 [2]=qemu-x86_64 [3]=qemu-armv7)
for image in qemu-x86_64 qemu-armv7; do build_image $image; done
for n in 1 2 3; do
  echo 'token: abcdef.0123456789abcdef' > coracle.yaml
  if [ $n = 1 ]; then
    printf '%s\n' 'flannel-backend: wireguard-native' 'cluster-cidr: 10.42.0.0/16,fd42::/48' 'service-cidr: 10.43.0.0/16,fd43::/112' >> coracle.yaml
  else
    make_router $n
    printf '%s\n' 'role: agent' "join: $(address_of 1)" >> coracle.yaml
  fi
  board flash $n "${images[n]}"
  board provision $n coracle.yaml
  power_on $n
done
for n in 1 2 3; do wait_until_healthy $n; done
use_server 1
deploy_service
k wait --for=jsonpath='{.status.numberReady}'=3 daemonset/web --timeout="${PATIENCE}s"
fetch() { k exec "$(pod_on "$1")" -- timeout 3 wget -qO- "http://$(k get "$(pod_on "$2")" -o 'jsonpath={.status.podIP}'):8080"; }
await_path() {  # await_path WHAT FROM TO
  local begin=$SECONDS
  await prints "$(node_name "$3")" fetch "$2" "$3"
  times+=", $1 $((SECONDS - begin)) s"
}
has_path() { [[ $(on "$1" 'coracle network check' | tr -s ' ') = *"$(node_name "$2") $3 ok"* ]]; }
times=
await_path "first contact" 2 3
await has_path 3 2 "wireguard 1420"
contains "the link" "$(on 3 'cat /sys/class/net/wg.coracle0/uevent')" DEVTYPE=wireguard

router 2 nft 'flush chain site out; add rule site out oifname wan masquerade fully-random'
router 2 sh -ec 'ip addr flush dev wan; ip addr add 172.30.0.32/24 dev wan'
await_path "a new address" 3 2
await has_path 3 2 "wireguard via $(node_name 1) 1420"

keys() { k get nodes -o 'jsonpath={range .items[*]}{.metadata.annotations.coracle\.io/wireguard}{"\n"}{end}' | cut -d' ' -f1; }
old=$(keys)
distinct_keys() { { echo "$old"; keys; } | sort -u | wc -l; }
k annotate node --all coracle.io/rotate-wireguard-key=1
await prints 6 distinct_keys
await_path "new keys" 3 2

for n in 2 1; do
  board cut $n
  power_on $n
  wait_until_healthy $n
  await_path "the return of device $n" 3 2
done
equal "counters of clear text" "$(router 3 nft list chain site through | grep -c 'packets 0 ')" 2
echo "summary:${times#,}"
