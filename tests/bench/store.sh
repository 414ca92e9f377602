#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench/run.sh that asks what a write costs the flash and what a read costs that must be the newest: a server, then
# etcd, each with an ext4 of its own. What is still in memory counts, too: bytes are taken when the program has ended.
# Usage: bench/store.sh BUILD; inside bench/run.sh with RESULTS and SCALE set, alone it prints its lines.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
. "$TOP/tests/bench/upstream.sh"
PEERS=$("$TOP/tools/peers.sh")
if [ -z "${CORACLE_INSIDE:-}" ]; then enter_world "$0" "$@"; fi
enter_world bench-store
if [ -z "${RESULTS:-}" ]; then export RESULTS=/dev/stdout SCALE=${BENCH_SCALE:-100}; fi
. "$TOP/tests/bench/measure.sh"

flushes() { awk -v d="$DEVICE" '$1 ":" $2 == d {print $19}' /proc/diskstats; }
per() { awk -v a="$1" -v b="$2" 'BEGIN {printf "%.3f", a / b}'; }  # per COUNT OPERATIONS

# written NAME STOP START WORKLOAD CLIENTS OPERATIONS [FLAGS...]: all that the device gets from the first write until the
# program has stopped, for each of them. What starting and stopping write is taken off.
written() {
  local name=$1 stop=$2 start=$3 operations=$6 bytes flushed idle; shift 3
  $stop; idle=$(sectors); $start; sleep 1; $stop; idle=$(($(sectors) - idle))
  bytes=$(sectors); $start; sleep 1; flushed=$(flushes)
  measure "$name" "$@"
  flushed=$(($(flushes) - flushed))
  note "$name.rss" "$(mebibytes "$(rss "$TARGET_PID")")" MiB
  $stop
  note "$name.bytes" "$(per $((($(sectors) - bytes - idle) * 512)) "$operations")" B
  note "$name.flushes" "$(per $flushed "$operations")" flushes
  $start
}

ours_start() { start_server; TARGET=$KUBECONFIG TARGET_PID=$(cat "$WORK/server.pid"); }
ours_stop() { stop_server; sync -f "$WORK/data"; }
own_disk "$WORK/data" 512
ours_start
k create namespace bench > /dev/null
"$BUILD_DIR/coracle_bench" --workload print-pod --bytes 1024 | k -n bench create -f - > /dev/null
written flash.one ours_stop ours_start create-configmaps 1 "$(scaled 60)" --bytes 512 --pause-ms 200
written flash.many ours_stop ours_start create-configmaps 64 "$(scaled 20000)" --bytes 1024
ours_stop
umount "$WORK/data"

etcd_start() {
  start_tls_etcd "$WORK/etcd/data" "$WORK" 127.0.0.1
  TARGET_PID=$!
  eventually 10 etcd_get 127.0.0.1 /health
}
etcd_stop() {
  kill "$TARGET_PID" && wait "$TARGET_PID" 2> /dev/null || true
  sync -f "$WORK/etcd"
}
mount -o loop,ro "$WORK/data.img" "$WORK/data" && cp "$WORK"/data/pki/server.{crt,key} "$WORK" && umount "$WORK/data"
TARGET=$WORK/etcd.kubeconfig
sed 's/:6443/:2379/' "$KUBECONFIG" > "$TARGET"
own_disk "$WORK/etcd" 512
etcd_start
written etcd.flash.one etcd_stop etcd_start put-etcd 1 "$(scaled 60)" --bytes 512 --pause-ms 200
written etcd.flash.many etcd_stop etcd_start put-etcd 64 "$(scaled 20000)" --bytes 1024
etcd_stop
umount "$WORK/etcd"
rm -f "$WORK"/*.img
