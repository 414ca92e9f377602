# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2016
# The cluster has only IPv6. The boards keep their IPv4 addresses for kubectl.
# boards: qemu-x86_64
. "$TOP/tests/replication/lib.sh"
install -D /dev/stdin overlay/etc/init.d/S41ipv6 << 'END'
#!/bin/sh
[ "$1" != start ] || ip address add "fd30::1$(cut -c 17 /sys/class/net/eth0/address)/64" dev eth0
END
provision() {
  printf '%s\n' 'role: server' 'token: abcdef.0123456789abcdef' "tls-san: $(address_of "$1")" > coracle.yaml
  if [ "$1" = 1 ]; then echo 'cluster-cidr: fd42::/48'; else echo 'join: fd30::11'; fi >> coracle.yaml
  board provision "$1" coracle.yaml
}
start_boards
new_claim data 32Mi
deploy data coracle.local/writer:1 '[sleep, "9999"]'
await is_protected
await k exec data-0 -- sh -c 'echo kept > /data/file; sync'
contains "DRBD's addresses" "$(on "$primary" '$(find /usr /lib/ /sbin/ -name drbdsetup-84 | head -n 1) show all')" "[fd30::1$secondary]:7788"

board cut "$primary"
talk_to "$third"
await prints Primary role_of "$secondary"
await prints kept k exec data-0 -- cat /data/file
knock="for i in 1 2; do nc -w 2 fd30::1$secondary 7788 < /dev/null 2>&1; done | grep -c 'timed out'"
equal "connections of a Pod that were dropped" "$(k exec data-0 -- sh -c "$knock")" 2
equal "and those of a third node" "$(on "$third" "$knock")" 2
repair
