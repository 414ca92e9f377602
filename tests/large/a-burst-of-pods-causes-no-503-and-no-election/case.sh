# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Three slow servers start and stop as many Pods as they can hold. Every read is answered, and the term stays.
. "$TOP/tests/large/burst.sh"
clean_up() {
  touch "$WORK/burst.end"
  for n in $SERVERS; do unthrottle "$n"; done
}
trap clean_up EXIT
run_burst
equal "failed reads" "$BURST_FAILED_READS" 0
equal "elections" "$BURST_ELECTIONS" 0
echo "the longest turn took $(longest_turn_ms) ms"
