#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# An agent beside Debian's ConnMan, systemd-networkd, NetworkManager and dhcpcd. Usage: run.sh BUILD [CASE...]
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
export MANAGERS=$TOP/build/debian/network-managers
[ "$(id -u)" != 0 ] ||
  "$TOP/tools/debian_unpack.sh" bookworm "$(dpkg --print-architecture)" "$MANAGERS" connman network-manager dhcpcd-base systemd udev dbus-daemon
SUITE=network-managers SERVERS=1 AGENTS='' exec "$TOP/tests/cluster/run.sh" "$@"
