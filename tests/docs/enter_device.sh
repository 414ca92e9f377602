#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Stands in for ssh: runs a command on a device of devices.sh. Usage: ssh [root@](gwN | 192.0.2.N | laptop) COMMAND...
# It starts in $START_IN, or else in the device's home directory.
set -euo pipefail
case ${1#root@} in
  laptop) n=9 ;;
  gw[1-8] | 192.0.2.[1-8]) n=${1: -1} ;;
  *) echo "ssh: unknown device $1" >&2; exit 255 ;;
esac
export HOME=$WORK/h$n/home CORACLE_CGROUP_PARENT=$CGROUP_PARENT-h$n
# The laptop has only a network of its own, because ssh must see the other devices' processes from there.
namespaces=(-n -m -u -p)
[ "$n" != 9 ] || namespaces=(-n)
exec nsenter -t "$(cat "$WORK/h$n/init")" "${namespaces[@]}" env -C "${START_IN:-$HOME}" bash -c "${*:2}"
