# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2034  # setup.sh reads the variables
MANAGER='NetworkManager --debug' RESOLVER=/etc/resolv.conf
managed() { in_root nmcli -t -f DEVICE,STATE device | awk -F: '$1 != "lo" && $2 != "unmanaged" {print $1}'; }
boot_device
in_root touch /etc/resolv.conf
# It leaves a link alone that already has an address, so the fixed IPv6 address moves into a profile.
host 6 sh -ec "ip addr flush dev eth0; ip link set eth0 down"
in_root sh -c 'umask 077; nmcli --offline connection add type ethernet ifname eth0 ipv6.addresses fd30::6/64 ipv6.method manual \
  > /etc/NetworkManager/system-connections/wired.nmconnection'
start_manager
start_node
check_network 10
restart_manager
check_network 10

shipped lib/NetworkManager/conf.d/50-coracle.conf | write_file /usr/lib/NetworkManager/conf.d/50-coracle.conf
restart_manager
run_pod second
check_network 10
eventually_equal 10 eth0 managed
