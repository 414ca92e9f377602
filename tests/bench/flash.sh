#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make suite NAME=bench-flash`: what three idle servers write to flash, a day and a member. Each has its data directory on an ext4 of its
# own, whose block device counts what arrives (/proc/PID/io counts whole folios). Usage: bench/flash.sh BUILD [WINDOW].
# Nodes write on each half hour of the clock and rest in between: the clocks are set so that one passes in the window, and a
# day has 48 of them.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
WINDOW=${2:-120}  # seconds
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
if [ -z "${CORACLE_INSIDE:-}" ]; then enter_world "$0" "$@"; fi
enter_world "bench-flash"
ip link del lan0
export SERVERS="1 2 3" AGENTS=""
stop_server() {  # at the end, called by the world
  local n
  for n in $SERVERS; do crash "$n"; done
  for n in $SERVERS; do umount "$WORK/h$n/data" && rm -f "$WORK/h$n/disk"; done
}

# disk N: an ext4 that writes nothing by itself once it is mounted
declare -A DEVICE
disk() {
  mkdir -p "$WORK/h$1/data"
  truncate -s 128M "$WORK/h$1/disk"
  mkfs.ext4 -q -b 4096 -E lazy_itable_init=0,lazy_journal_init=0 "$WORK/h$1/disk"
  mount -o loop,noatime "$WORK/h$1/disk" "$WORK/h$1/data"
  DEVICE[$1]=$(findmnt -no SOURCE "$WORK/h$1/data")
  DEVICE[$1]=${DEVICE[$1]#/dev/}
}
column() { awk "{print \$$2}" "/sys/block/${DEVICE[$1]}/stat"; }

for n in $SERVERS; do disk "$n"; jump "$n" 0; done
make_clock
make_switch
plain=$(declare -f start_server)
eval "plain_$plain"
start_server() { CLOCK_SHIFT=$WORK/h$1/shift LD_PRELOAD=$WORK/shifted.so plain_start_server "$@"; }
bring_up
settle
# The step of the clocks is logged and saved once, so it must come before the window.
for n in $SERVERS; do jump "$n" $((1800 - $(date +%s) % 1800 - 100)); done
sleep 75  # what the start left in memory is written after a minute
declare -A sectors writes flushes
for n in $SERVERS; do sectors[$n]=$(column "$n" 7) writes[$n]=$(column "$n" 5) flushes[$n]=$(column "$n" 16); done
sleep "$WINDOW"
for n in $SERVERS; do
  awk -v n="$n" -v b=$((($(column "$n" 7) - sectors[$n]) * 512)) -v w=$(($(column "$n" 5) - writes[$n])) \
    -v f=$(($(column "$n" 16) - flushes[$n])) 'BEGIN {
      printf "h%s: %.2f MB a day (%d bytes, %d writes and %d flushes each half hour)\n", n, b * 48 / 1e6, b, w, f}'
done
