# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-x86_64
# needs: cni-plugins curl
# Second interfaces that need a kernel of their own, on a read-only root file system and through a real power cut.
# The VLAN's other end is the board itself, behind a veth pair.
install -D -t overlay/usr/lib/cni "$TOP"/build/image-tools/host/usr/lib/cni/{ipvlan,vlan,host-device,host-local}
OVERLAY=$PWD/overlay MODULES="ipvlan 8021q vcan" build_image qemu-x86_64
board flash 1 qemu-x86_64
start() {
  power_on 1 --memory 256
  wait_until_healthy 1
  on 1 'ip link add type veth && ip link set veth0 up && ip link set veth1 up && ip link add can0 type vcan &&
    ip link add link veth1 name tagged type vlan id 7 && ip addr add 192.0.2.1/24 dev tagged && ip link set tagged up'
}
start
use_server 1
. "$TOP/tests/cluster/networks.sh"
# shellcheck disable=SC2034
NS=default FIELD=/var/lib
network lan '"type": "ipvlan", "master": "eth0",
  "ipam": {"type": "host-local", "subnet": "172.30.0.0/24", "rangeStart": "172.30.0.50", "rangeEnd": "172.30.0.50"}'
network tagged "\"type\": \"vlan\", \"master\": \"veth0\", \"vlanId\": 7, $(one_address 192.0.2.20)"
network can '"type": "host-device", "device": "can0"'
attached_pod plc "$(node_name 1)" lan,tagged,can@bus0
check() {
  await prints plc curl -s -m 5 http://172.30.0.50:8080
  equal "through the VLAN" "$(on 1 'wget -qO- http://192.0.2.20:8080')" plc
  await prints 280 k exec plc -- cat /sys/class/net/bus0/type  # ARPHRD_CAN
}
check
board cut 1
start
check
k delete pod plc --timeout="${PATIENCE}s"
on 1 'ip link show can0'
equal "leases and records" "$(on 1 'find /var/lib/ipam /run/coracle/networks /var/lib/coracle/networks -name "1[79]2.*" -o -name "*.json"')" ""
