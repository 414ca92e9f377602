# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2034  # setup.sh reads the variables
MANAGER='connmand -n' RESOLVER=/run/connman/resolv.conf
boot_device
start_manager
mkdir "$WORK/h6/sbin"
ln -s "$MANAGERS/usr/sbin/connmand" "$WORK/h6/sbin"
PATH=$PATH:$WORK/h6/sbin start_node
check_network 50
restart_manager
check_network 50

# The shipped setting also covers the names of a daemon that does not find ConnMan.
shipped share/coracle/network/connman.conf | write_file /etc/connman/main.conf
restart_manager
stop_daemon 6
start_agent 6
run_pod second
check_network 50
