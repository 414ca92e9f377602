#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# host_rauc.sh ARGUMENT...: runs Debian's rauc on this machine without installing its service. --obtain unpacks it below build/.
set -euo pipefail
top=$(realpath "$(dirname "$0")/../..")
directory=$top/build/debian/rauc-host
[ "$1" != --obtain ] || exec "$top/tools/debian_unpack.sh" bookworm "$(dpkg --print-architecture)" "$directory" rauc
LD_LIBRARY_PATH=$(printf '%s:' "$directory"/usr/lib/*-linux-gnu*)/usr/lib exec "$directory/usr/bin/rauc" "$@"
