#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench/run.sh with 100 and then 1,000 agents (tests/endurance). Usage: fleet.sh BUILD; from bench/run.sh with RESULTS set.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
if [ -z "${CORACLE_INSIDE:-}" ]; then enter_world "$0" "$@"; fi
enter_world bench-fleet
export SERVERS="1 2 3" AGENTS="4 5 6 7 8 9 10 11 12 13"
. "$TOP/tests/endurance/a-thousand-agents-keep-their-pods/fleet.sh"
stop_server() { for n in $SERVERS $AGENTS; do crash "$n"; done; }  # at the end, called by the world

prepare_for_hosts
bring_up
run_fleet 100 1000
