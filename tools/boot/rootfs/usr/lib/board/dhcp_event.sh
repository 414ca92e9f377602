#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154
# Applies a lease. udhcpc passes it in the environment.
case $1 in bound | renew) ;; *) exit 0 ;; esac
if ! ip -4 address show dev "$interface" | grep -qF "inet $ip/${mask:-24} "; then
  ip -4 address flush dev "$interface"
  ip address add "$ip/${mask:-24}" dev "$interface"
fi
[ -z "$router" ] || ip route replace default via "${router%% *}" dev "$interface"
for server in $dns; do echo "nameserver $server"; done > /run/resolv.conf
