#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make test`: `make check`, unit and golden tests, the simulator, real kubectl against a real server. Closes with
# "N passed, N failed".
set -uo pipefail
build=$1
cd "$(dirname "$0")/.."
passed=0 failed=0
count() { passed=$((passed + ${1:-0})); failed=$((failed + ${2:-0})); }
verdict() { sed -n 's/.*\b\([0-9][0-9]*\) passed, \([0-9][0-9]*\) failed.*/\1 \2/p' "$1" | tail -n 1; }

step() {  # step NAME COMMAND...: a command that closes with "N passed, N failed"
  local name=$1 log=build/test-$1.log; shift
  echo "== $name"
  "$@" 2>&1 | tee "$log"
  local status=${PIPESTATUS[0]} counted
  counted=$(verdict "$log")
  # shellcheck disable=SC2086
  if [ -n "$counted" ]; then count $counted; else count 0 0; fi
  if [ "$status" != 0 ] && { [ -z "$counted" ] || [ "${counted#* }" = 0 ]; }; then
    echo "$name ended with $status"
    count 0 1
  fi
}

# Clusters wait more than they work, each in namespaces of its own: they begin when there is a server, and the rest is
# compiled beside them.
tools/clients.sh &
tools/image_tools.sh &
ninja -C "$build" coracle coracle-shim coracle_herd || exit 1
{
  tests/kubectl/run.sh "$build" > build/test-kubectl.out 2>&1
  tests/images/run.sh "$build" > build/test-images.out 2>&1
} &
kubectl=$!
{
  tests/cluster/run.sh "$build" > build/test-cluster.out 2>&1
  tests/conformance/run.sh "$build" > build/test-conformance.out 2>&1
  SUITE=history AGENTS='' tests/cluster/run.sh "$build" > build/test-history.out 2>&1
} &
others=$!
outcome_of() {  # outcome_of PID OUTPUT: shows it to its end; fails if it does not say how it went
  tail -n +1 -f --pid="$1" "$2"
  grep -q '[0-9] passed, [0-9]* failed' "$2"
}
nice ninja -C "$build" || { kill $kubectl $others; exit 1; }

# The steps below use one core each, so the checks run beside them.
nice tools/check.sh "$build" > build/test-check.out 2>&1 &
check=$!

step unit tools/unit.sh "$build"
[ -x "$build/coracle_sim" ] && step sim "$build/coracle_sim" --cuts "${CUTS:-5000}"
[ -x "$build/coracle_quorum" ] && step members "$build/coracle_quorum" --worlds "${MEMBERS_WORLDS:-150}" --seconds 20
[ -x "$build/coracle_servers" ] && step servers "$build/coracle_servers" --worlds "${SERVERS_WORLDS:-10}" --seconds 20
[ -x "$build/coracle_kill9" ] && step kill9 "$build/coracle_kill9" --rounds "${KILLS:-100}"
step access tests/access/run.sh "$build"

echo "== check"
if wait $check; then count 1 0; else count 0 1; fi
cat build/test-check.out

step kubectl outcome_of $kubectl build/test-kubectl.out
step images outcome_of $kubectl build/test-images.out
step cluster outcome_of $others build/test-cluster.out
step conformance outcome_of $others build/test-conformance.out
step history outcome_of $others build/test-history.out

if [ "$failed" != 0 ]; then  # once more at the end, for those who see nothing else: what failed, and its last words
  echo
  awk 'function tell(  i) { for (i = said > 8 ? said - 8 : 0; i < said; i++) print words[i]; said = 0 }
       /FAILED/ { tell(); print substr(FILENAME, 12) ": " $0; told = 1; next }
       told && /^    / { words[said++] = substr($0, 1, 200); next }
       { tell(); told = 0 }
       END { tell() }' build/test-*.log
fi
echo
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
