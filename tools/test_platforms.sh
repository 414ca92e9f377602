#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# test_platforms.sh BUILD: the part of CI after `make test`: armhf, the sanitizers, an upgrade from the last release, one seed of
# the fault test, a sample of the growth test by number, and a slice of the other suites (test_slice.sh).
# The unit tests are a sample of modules (unit_sample.sh), with a tenth of the tests that were slow in `make test` (slow_tests.py).
# SEED selects the samples and the slice. By default it is the hash of the commit's files, which a new message or parent does not change.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tools/steps.sh
build=$1 seed=${SEED:-$(git rev-parse --short=8 'HEAD^{tree}')}
unset SEED
sample=(env SEED="$seed" SLOW_SAMPLE="$build $seed 10")
arm=armhf-trixie  # as in the board's image

begin_steps build/platform-results
echo "The samples and the slice have SEED=$seed"
# Only one apt-get can run at a time.
build_or_exit tools/deps.sh --only g++-arm-linux-gnueabihf qemu-user-static libcjson-dev
build_or_exit tools/boot/deps.sh qemu-system-arm
{
  run_suite chaos tests/chaos/run.sh "$build" 1
  run_suite numbers tests/growth/run.sh "$build" --seed "$(cksum <<< "$seed" | cut -d" " -f1)" --number 2000 --sample 4
  run_suite numbers-always tests/growth/run.sh "$build" --number 2000 \
    --only "^($(grep -v '^#' tests/growth/always_by_number.txt | paste -sd '|'))\$"
  run_suite upgrade env RELEASE=22a0b3ce QUICK_BUILD=1 tests/upgrade/run.sh "$build" a-live-cluster-is-upgraded
} &
first=$!
{
  TESTS=ON nice tools/cross.sh $arm coracle coracle-shim > /dev/null 2>&1  # The next line reports a failure.
  run_suite armhf-pod env TESTS=ON tests/boot/run.sh "$build" an-armv7-board-runs-pods-and-shuts-down
  run_suite armhf-unit "${sample[@]}" nice tools/cross.sh $arm --test --sample
} &
second=$!
step sanitize "${sample[@]}" nice tools/sanitize.sh --sample
step slice tools/test_slice.sh "$build" "$seed"
for name in armhf-pod armhf-unit; do show_suite $name $second; done
for name in chaos numbers numbers-always upgrade; do show_suite $name $first; done
close_steps
