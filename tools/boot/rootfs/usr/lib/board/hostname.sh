#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Sets the host name, which is the node's default name. The first boot derives it from the MAC address, or chooses it at random
# if there is no permanent one, and stores it: a node must keep its name.
file=/var/lib/hostname

unique_suffix() {
  if [ "$(cat /sys/class/net/eth0/addr_assign_type 2> /dev/null)" = 0 ]; then
    tr -d : < /sys/class/net/eth0/address
  else
    tr -d - < /proc/sys/kernel/random/uuid | cut -c 1-12
  fi
}

[ -e /run/partitions-mounted ] || exit 0
if [ ! -s $file ]; then
  echo "coracle-$(unique_suffix)" > $file.new && sync $file.new && mv $file.new $file && sync /var/lib
fi
hostname -F $file
