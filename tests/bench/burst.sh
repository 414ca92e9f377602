#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench/run.sh in which three slow servers get a burst of Pods (tests/large/burst.sh). Usage: burst.sh BUILD; from bench/run.sh
# with RESULTS set.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
if [ -z "${CORACLE_INSIDE:-}" ]; then enter_world "$0" "$@"; fi
enter_world bench-burst
. "$TOP/tests/large/setup.sh"
. "$TOP/tests/large/burst.sh"
RESULTS=${RESULTS:-$WORK/lines.jsonl}
ip link del lan0
export SERVERS="1 2 3" AGENTS=""
stop_server() {  # at the end, called by the world
  touch "$WORK/burst.end"
  for n in $SERVERS; do
    unthrottle "$n" || true
    crash "$n"
  done
}

"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
make_switch
bring_up
settle
run_burst
note burst.turn "$(longest_turn_ms)" ms
note burst.failed "$BURST_FAILED_READS" reads
note burst.elections "$BURST_ELECTIONS" elections
