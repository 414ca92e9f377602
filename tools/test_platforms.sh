#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# test_platforms.sh BUILD: the part of CI after `make test`: one seed of the fault test, a sample of the growth test by number, a
# slice of the other suites (test_slice.sh), and one of two parts that each compile the daemon again:
#   arm        a Pod on the emulated armhf board, and unit tests in the emulator
#   sanitize   unit tests under the sanitizers, and an upgrade from the last release
# The unit tests are a sample of modules (unit_sample.sh), with a tenth of the tests that were slow in `make test` (slow_tests.py).
# SEED selects the part, the samples and the slice. By default it is the hash of the commit's files, which a new message or parent
# does not change. PART names the part instead.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tools/steps.sh
build=$1 seed=${SEED:-$(git rev-parse --short=8 'HEAD^{tree}')}
unset SEED
sample=(env SEED="$seed" SLOW_SAMPLE="$build $seed 10")
number=$(cksum <<< "$seed" | cut -d" " -f1)
parts=(arm sanitize)
part=${PART:-${parts[number % 2]}}
arm=armhf-trixie  # as in the board's image

begin_steps build/platform-results
echo "The part '$part', the samples and the slice have SEED=$seed"
# Only one apt-get can run at a time.
case $part in
  arm)
    build_or_exit tools/deps.sh --only g++-arm-linux-gnueabihf qemu-user-static
    build_or_exit tools/boot/deps.sh qemu-system-arm
    suites=(armhf-pod armhf-unit)
    {
      TESTS=ON nice tools/cross.sh $arm coracle coracle-shim > /dev/null 2>&1  # The next line reports a failure.
      run_suite armhf-pod env TESTS=ON tests/boot/run.sh "$build" an-armv7-board-runs-pods-and-shuts-down
      run_suite armhf-unit "${sample[@]}" nice tools/cross.sh $arm --test --sample
    } &
    ;;
  sanitize)
    suites=(upgrade sanitize)
    {
      run_suite upgrade env RELEASE=22a0b3ce QUICK_BUILD=1 tests/upgrade/run.sh "$build" a-live-cluster-is-upgraded
      run_suite sanitize "${sample[@]}" nice tools/sanitize.sh --sample
    } &
    ;;
  *) echo "unknown PART '$part'; use one of: ${parts[*]}" >&2; exit 2 ;;
esac
runner=$!
step chaos tests/chaos/run.sh "$build" 1
step numbers tests/growth/run.sh "$build" --seed "$number" --number 2000 --sample 4
step numbers-always tests/growth/run.sh "$build" --number 2000 --only "^($(grep -v '^#' tests/growth/always_by_number.txt | paste -sd '|'))\$"
step slice tools/test_slice.sh "$build" "$seed"
for name in "${suites[@]}"; do show_suite "$name" $runner; done
close_steps
