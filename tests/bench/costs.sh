#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench/run.sh that compares a server under a special load with itself: many tokens, a large schema, Job Pods that come and
# go, and 100 handshakes at once with three servers that have a tenth of a core each. bench/costs.py takes the figures.
# Usage: bench/costs.sh BUILD; inside bench/run.sh with RESULTS and SCALE set, alone it prints its lines.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
if [ -z "${CORACLE_INSIDE:-}" ]; then enter_world "$0" "$@"; fi
enter_world bench-costs
if [ -z "${RESULTS:-}" ]; then RESULTS=/dev/stdout SCALE=${BENCH_SCALE:-100}; fi
export SCALE PYTHONDONTWRITEBYTECODE=1 AGENTS=""
. "$TOP/tests/bench/measure.sh"
stop_server() { for n in ${SERVERS:-}; do crash "$n"; done; }  # also at the end, called by the world
take() { "$TOP/tests/bench/costs.py" "$WORK/h1/data/pki" "$@" | cat >> "$RESULTS"; }
new_cluster() {  # new_cluster SERVERS
  stop_server
  rm -rf "$WORK"/h[123]
  SERVERS=$1
  bring_up 2> /dev/null
  eventually 20 k get serviceaccount default
}

limit_cpu() {  # limit_cpu N: to 1 ms in each 10 ms
  local group=/sys/fs/cgroup/cpu/$CGROUP_PARENT-slow$1
  [ ! -e /sys/fs/cgroup/cgroup.controllers ] || group=/sys/fs/cgroup/$CGROUP_PARENT-slow$1
  mkdir "$group"
  if [ -e "$group/cpu.max" ]; then
    echo 1000 10000 > "$group/cpu.max"
  else
    echo 10000 > "$group/cpu.cfs_period_us"
    echo 1000 > "$group/cpu.cfs_quota_us"
  fi
  process_of "$1" coracle > "$group/cgroup.procs"
}
term() { sed -n 's/.*leader changed.* term=\([0-9]*\).*/\1/p' "$WORK"/h[123]/log | sort -n | tail -n 1; }

bench_storm() {
  local before first
  new_cluster "1 2 3"
  settle
  for n in $(seq 100 199); do echo "address add 172.30.0.$n/24 dev br0"; done | ip -batch -
  first=$(leader) before=$(term)
  for n in $SERVERS; do limit_cpu "$n"; done
  take storm "$(address "$first")" "$(address 1)" "$(address 2)" "$(address 3)"
  note storm.elections $(($(term) - before)) elections
}

ip link del lan0
make_switch
"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
for part in tokens patch churn; do
  is_wanted "cost.$part" || continue
  new_cluster 1
  host 1 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h1/data" > /dev/null
  take $part "$(process_of 1 coracle)"
done
if is_wanted storm; then bench_storm; fi
