#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make test`: `make check`, unit and golden tests, the simulators, the size and memory budgets, and the end-to-end suites.
# Of the long end-to-end cases it runs the group that the committed files select, or LONG_CASES=1, 2, 3 or all (tests/long_cases.txt).
# Closes with the reasons for skips and "N passed, N failed, N skipped".
set -uo pipefail
build=$1
cd "$(dirname "$0")/.." || exit 1
. tools/steps.sh
begin_steps build/test-results
export GOGC=400  # kubectl is started thousands of times, and would collect garbage while it initializes.
group=${LONG_CASES:-$(($(number_of_seed "$(hash_of_committed_files)") % 3 + 1))}
[[ $group =~ ^([123]|all)$ ]] || { echo "LONG_CASES must be 1, 2, 3 or all, not '$group'" >&2; exit 2; }
unset LONG_CASES
echo "The long cases are those of LONG_CASES=$group"

run_cases_of_group() { LONG_CASES=$group run_suite "$@"; }  # run_cases_of_group NAME COMMAND...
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
  run_cases_of_group kubectl tests/kubectl/run.sh "$build"
  run_cases_of_group docs tests/docs/run.sh "$build"
} &
first=$!
{
  run_cases_of_group cluster-1 half_of_cluster_suite 1
  run_suite conformance tests/conformance/run.sh "$build"
  run_cases_of_group images tests/images/run.sh "$build"
} &
second=$!
{
  run_suite history env SUITE=endurance tests/cluster/run.sh "$build" servers-keep-one-history
  run_cases_of_group cluster-2 half_of_cluster_suite 2
} &
third=$!
build_or_exit nice ninja -C "$build" all coracle_growth_build

# The steps below use one core each, so the checks and the growth test run beside them.
run_suite check nice tools/check.sh "$build" &
check=$!
{
  run_suite growth tests/growth/run.sh "$build" --seed "${SEED:-1}" --sample "${GROWTH_SAMPLE:-80}" --bytes 300000
  run_suite growth-full-size tests/growth/run.sh "$build" --only "^($(grep -v '^#' tests/growth/always.txt | paste -sd '|'))\$"
  run_suite request-fuzz tests/growth/run.sh "$build" --seed "${SEED:-1}" --fuzz 100
} &
growth=$!

step unit tools/unit.sh "$build"
step sim "$build/coracle_sim" --cuts "${CUTS:-2000}"
step members "$build/coracle_quorum" --worlds "${MEMBERS_WORLDS:-150}" --seconds 20
step servers "$build/coracle_servers" --worlds "${SERVERS_WORLDS:-10}" --seconds 20
step kill9 "$build/coracle_kill9" --rounds "${KILLS:-100}"
step mbedtls2 tests/mbedtls/run.sh "$build" 2
step access tests/access/run.sh "$build"
step budget tools/budget.sh "$build" --untimed
step package tests/package/run.sh "$build"
step boot tests/boot/run.sh "$build" an-x86-64-board-runs-pods-and-shuts-down
step cri tests/cri/run.sh "$build" a-runtime-that-dies-restarts-no-pod images-are-pulled-with-credentials

for name in growth growth-full-size request-fuzz; do show_suite $name $growth; done
show_suite check $check
for name in kubectl docs; do show_suite $name $first; done
for name in cluster-1 conformance images; do show_suite $name $second; done
for name in history cluster-2; do show_suite $name $third; done

close_steps
