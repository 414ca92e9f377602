#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make test`: `make check`, unit and golden tests, the simulators, the size and memory budgets, and the end-to-end suites.
# Closes with the reasons for skips and "N passed, N failed, N skipped".
set -uo pipefail
build=$1
cd "$(dirname "$0")/.." || exit 1
. tools/report.sh
results=build/test-results
rm -rf "$results"
mkdir -p "$results"

run_suite() {  # run_suite NAME COMMAND...: keeps its output and exit status
  "${@:2}" > "$results/$1.log" 2>&1 < /dev/null
  echo $? > "$results/$1.status"
}
show_suite() {  # show_suite NAME PID: follows the output until the suite, or the process that runs it, has ended
  local name=$1 waiter
  echo "== $name"
  while [ ! -s "$results/$name.status" ] && kill -0 "$2" 2> /dev/null; do sleep 0.2; done &
  waiter=$!
  touch "$results/$name.log"
  tail -n +1 -f -s 0.2 --pid=$waiter "$results/$name.log"
  count_suite "$name" "$(cat "$results/$name.status" 2> /dev/null || echo unknown)" "$results/$name.log" > "$results/verdict"
  tee -a "$results/$name.log" < "$results/verdict"
}
step() {  # step NAME COMMAND...
  run_suite "$@" &
  show_suite "$1" $!
}
end_descendants() {  # end_descendants PID
  local child
  for child in $(pgrep -P "$1"); do
    kill -STOP "$child"  # or it would start its next suite
    end_descendants "$child"
    kill -KILL "$child"
  done 2> /dev/null
}
build_or_exit() {  # build_or_exit COMMAND...
  "$@" && return
  end_descendants $$
  echo "FAILED: the build"
  count_failed
  close_report
  exit 1
}

step runners tests/runners/run.sh

# Clusters wait more than they work, each in namespaces of its own: they begin when there is a server, and the rest is
# compiled beside them.
tools/deps.sh --tests &
build_or_exit ninja -C "$build" coracle coracle-shim coracle_herd
wait
{
  run_suite kubectl tests/kubectl/run.sh "$build"
  run_suite docs tests/docs/run.sh "$build"
} &
first=$!
{
  run_suite cluster tests/cluster/run.sh "$build"
  run_suite conformance tests/conformance/run.sh "$build"
  run_suite history env SUITE=history AGENTS= tests/cluster/run.sh "$build"
} &
second=$!
build_or_exit nice ninja -C "$build" all coracle_growth_build

# The steps below use one core each, so the checks run beside them.
run_suite check nice tools/check.sh "$build" &
check=$!

step unit tools/unit.sh "$build"
step sim "$build/coracle_sim" --cuts "${CUTS:-5000}"
step members "$build/coracle_quorum" --worlds "${MEMBERS_WORLDS:-150}" --seconds 20
step servers "$build/coracle_servers" --worlds "${SERVERS_WORLDS:-10}" --seconds 20
step kill9 "$build/coracle_kill9" --rounds "${KILLS:-100}"
step mbedtls3 tests/mbedtls3/run.sh "$build"
step growth tests/growth/run.sh "$build" --seed "${SEED:-1}" --sample "${GROWTH_SAMPLE:-80}" --bytes 300000
build_or_exit nice ninja -C "$build" http_test_asan
step asan env ROOM=http tools/unit.sh "$build/asan"
step access tests/access/run.sh "$build"
step budget tools/budget.sh "$build" --untimed
step package tests/package/run.sh "$build"
step boot tests/boot/run.sh "$build" an-x86-64-board-runs-pods-and-shuts-down
step images tests/images/run.sh "$build"
step cri tests/cri/run.sh "$build" a-runtime-that-dies-restarts-no-pod images-are-pulled-with-credentials

show_suite check $check
for name in kubectl docs; do show_suite $name $first; done
for name in cluster conformance history; do show_suite $name $second; done

if [ "$report_failed" != 0 ]; then  # Once more for those who see only the end: what failed, with its last lines.
  echo
  awk 'function flush(  i) { for (i = count > 8 ? count - 8 : 0; i < count; i++) print lines[i]; count = 0 }
       /FAILED/ { flush(); print FILENAME ": " $0; failure = 1; next }
       failure && /^    / { lines[count++] = substr($0, 1, 200); next }
       { flush(); failure = 0 }
       END { flush() }' "$results"/*.log
fi
echo
close_report
