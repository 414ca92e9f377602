#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# test_platforms.sh BUILD: the part of CI after `make test`: a slice of the long suites (test_slice.sh), and one of four parts that each
# compile much of the daemon again:
#   arm-board  a Pod on the emulated armhf board
#   arm-unit   unit tests in the armhf emulator
#   sanitize   unit tests under the sanitizers, and one seed of the fault test
#   upgrade    an upgrade from the last release, and a sample of the growth test by number
# The unit tests are a sample of modules (unit_sample.sh), with a tenth of the tests that were slow in `make test` (slow_tests.py).
# SEED selects the part, the samples and the slice. By default it is the hash of the commit's files. PART names the part instead.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tools/steps.sh
build=$1 seed=${SEED:-$(hash_of_committed_files)}
unset SEED
sample=(env SEED="$seed" SLOW_SAMPLE="$build $seed 10")
number=$(number_of_seed "$seed")
parts=(arm-board arm-unit sanitize upgrade)
part=${PART:-${parts[number % ${#parts[@]}]}}
arm=armhf-trixie  # as in the board's image

run_pod_on_arm_board() {
  TESTS=ON nice tools/cross.sh $arm coracle coracle-shim > /dev/null 2>&1  # The next line reports a failure.
  TESTS=ON tests/boot/run.sh "$build" an-armv7-board-runs-pods-and-shuts-down
}

begin_steps build/platform-results
echo "The part '$part', the samples and the slice have SEED=$seed"
# Only one apt-get can run at a time, so this comes before the slice.
[[ $part != arm-* ]] || build_or_exit tools/deps.sh --only g++-arm-linux-gnueabihf qemu-user-static
[ "$part" != arm-board ] || build_or_exit tools/boot/deps.sh qemu-system-arm
case $part in
  arm-board) command=(run_pod_on_arm_board) ;;
  arm-unit) command=("${sample[@]}" nice tools/cross.sh "$arm" --test --sample) ;;
  sanitize) command=("${sample[@]}" nice tools/sanitize.sh --sample) ;;
  upgrade) command=(env RELEASE=22a0b3ce QUICK_BUILD=1 tests/upgrade/run.sh "$build" a-live-cluster-is-upgraded) ;;
  *) echo "unknown PART '$part'; use one of: ${parts[*]}" >&2; exit 2 ;;
esac
run_suite "$part" "${command[@]}" &
runner=$!
[ "$part" != sanitize ] || step chaos tests/chaos/run.sh "$build" 1
if [ "$part" = upgrade ]; then
  step numbers tests/growth/run.sh "$build" --seed "$number" --number 2000 --sample 4
  step numbers-always tests/growth/run.sh "$build" --number 2000 --only "^($(grep -v '^#' tests/growth/always_by_number.txt | paste -sd '|'))\$"
fi
step slice tools/test_slice.sh "$build" "$seed"
show_suite "$part" $runner
close_steps
