#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make test`: `make check`, unit and golden tests, the simulators, the size and memory budgets, and the end-to-end suites.
# Closes with the reasons for skips and "N passed, N failed, N skipped".
set -uo pipefail
build=$1
cd "$(dirname "$0")/.." || exit 1
. tools/steps.sh
begin_steps build/test-results
export GOGC=400  # kubectl is started thousands of times, and would collect garbage while it initializes.

half_of_cluster_suite() {  # half_of_cluster_suite 1|2
  printf '%s\n' tests/cluster/*/case.sh | cut -d/ -f3 | sed -n "$1~2p" | WORK_NAME=cluster-$1 xargs tests/cluster/run.sh "$build"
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
  run_suite cluster-1 half_of_cluster_suite 1
  run_suite conformance tests/conformance/run.sh "$build"
  run_suite images tests/images/run.sh "$build"
} &
second=$!
{
  run_suite history env SUITE=endurance tests/cluster/run.sh "$build" servers-keep-one-history
  run_suite cluster-2 half_of_cluster_suite 2
} &
third=$!
build_or_exit nice ninja -C "$build" all coracle_growth_build

# The steps below use one core each, so the checks run beside them.
run_suite check nice tools/check.sh "$build" &
check=$!

step unit tools/unit.sh "$build"
step sim "$build/coracle_sim" --cuts "${CUTS:-2000}"
step members "$build/coracle_quorum" --worlds "${MEMBERS_WORLDS:-150}" --seconds 20
step servers "$build/coracle_servers" --worlds "${SERVERS_WORLDS:-10}" --seconds 20
step kill9 "$build/coracle_kill9" --rounds "${KILLS:-100}"
step mbedtls2 tests/mbedtls/run.sh "$build" 2
step growth tests/growth/run.sh "$build" --seed "${SEED:-1}" --sample "${GROWTH_SAMPLE:-80}" --bytes 300000
step growth-full-size tests/growth/run.sh "$build" --only "^($(grep -v '^#' tests/growth/always.txt | paste -sd '|'))\$"
step request-fuzz tests/growth/run.sh "$build" --seed "${SEED:-1}" --fuzz 100
step access tests/access/run.sh "$build"
step budget tools/budget.sh "$build" --untimed
step package tests/package/run.sh "$build"
step boot tests/boot/run.sh "$build" an-x86-64-board-runs-pods-and-shuts-down
step cri tests/cri/run.sh "$build" a-runtime-that-dies-restarts-no-pod images-are-pulled-with-credentials

show_suite check $check
for name in kubectl docs; do show_suite $name $first; done
for name in cluster-1 conformance images; do show_suite $name $second; done
for name in history cluster-2; do show_suite $name $third; done

close_steps
