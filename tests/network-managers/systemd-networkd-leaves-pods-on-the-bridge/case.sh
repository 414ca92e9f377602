# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2034  # setup.sh reads the variables
MANAGER=/lib/systemd/systemd-networkd RESOLVER=/run/systemd/netif/state
dhcp_on() { printf '[Match]\nType=ether\nName=%s\n[Network]\nDHCP=yes\n' "$1" | write_file /etc/systemd/network/80-wired.network; }
boot_device
dhcp_on '!veth*'  # Yocto's default; Debian has none
start_manager
start_node
check_network 5
restart_manager
check_network 5

dhcp_on '*'
shipped lib/systemd/network/05-coracle.network | write_file /usr/lib/systemd/network/05-coracle.network
restart_manager
run_pod second
check_network 5
