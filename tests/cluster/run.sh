#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A real cluster on test hosts in namespaces: three servers and two agents, real daemons, real faults, while writers
# write and every acknowledged write is read back. Usage: run.sh BUILD [CASE...]
# A case is tests/cluster/<what-happens>/case.sh; it runs with `set -e` and leaves the cluster whole. With SUITE=NAME the
# cases are those of tests/NAME, whose setup.sh is sourced before the hosts boot. With FAMILY=6 nothing has IPv4, and
# cases with the line "# needs IPv4: WHY" are left out.
# In a suite without a setup.sh, each case has that file, and runs on a cluster of its own.
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
SUITE=${SUITE:-cluster}
select_cases "$SUITE" "$TOP/tests/$SUITE" "${@:2}"

SETUP=$TOP/tests/$SUITE/setup.sh
if [ "$SUITE" != cluster ] && [ ! -e "$SETUP" ]; then
  if [ ${#CASES[@]} != 1 ]; then
    mkdir -p "$TOP/build"
    for CASE in "${CASES[@]}"; do run_part "$TOP/build/test-$CASE.log" "$0" "$1" "$CASE"; done
    close_report "$SUITE"
    exit
  fi
  SETUP=$TOP/tests/$SUITE/${CASES[0]}/setup.sh WORK_NAME=${CASES[0]}
fi
begin_suite "$SUITE"
KUBECTL_MINOR=99  # any will do here
export SERVERS=${SERVERS:-1 2 3} AGENTS=${AGENTS-4 5}
stop_server() { for n in $SERVERS $AGENTS; do crash "$n"; done; }  # at the end, called by the world

prepare_for_hosts
[ "$SUITE" = cluster ] || . "$SETUP"
begin=$(date +%s%N)
bring_up
printf '%-60s (%d ms)\n' "$(echo "$SERVERS" | wc -w) servers and $(echo "$AGENTS" | wc -w) agents are up" \
  $((($(date +%s%N) - begin) / 1000000))

run_case() {
  settle
  ks 1 create namespace "$NS" > /dev/null
  . "$TOP/tests/$SUITE/$CASE/case.sh"
}
reason_to_skip() { [ "${FAMILY:-4}" = 6 ] && sed -n 's/^# \(needs IPv4: .*\)/\1/p' "$1" | grep .; }
case_summary() { sed -n 's/^\([0-9]* \(acknowledged\|kills\).*\)/ \1/p' "$WORK/$CASE.log" | tail -n 1; }
after_failure() {
  for n in $SERVERS; do echo "-- h$n"; tail -n 12 "$WORK/h$n/log"; done
  echo "-- the case"
  grep -a -m 3 -B 1 --no-group-separator FAILED "$WORK/$CASE.log" | sed '/FAILED/!s/^/FAILED after: /' || true  # the logs of a case's own hosts follow it
  tail -n 25 "$WORK/$CASE.log"
  for n in $SERVERS $AGENTS; do mend "$n"; resume_daemon "$n" 2> /dev/null || true; done
}
run_cases
check_daemons_survived $SERVERS $AGENTS
show_figures
