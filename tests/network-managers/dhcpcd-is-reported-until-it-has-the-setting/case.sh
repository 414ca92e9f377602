# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2034  # setup.sh reads the variables
# dhcpcd exempts no name by default, and gives each link an address of 169.254.0.0/16.
MANAGER='dhcpcd --nobackground' RESOLVER=/etc/resolv.conf
boot_device
start_manager
start_node
check_network 20 ForeignConfiguration
restart_manager
check_network 20 ForeignConfiguration

shipped share/coracle/network/dhcpcd.conf | in_root tee -a /etc/dhcpcd.conf
restart_manager
host 6 ip addr flush to 169.254.0.0/16  # Debian's option "persistent" leaves them until a reboot
run_pod second
check_network 20
