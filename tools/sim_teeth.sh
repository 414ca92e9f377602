#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Plants each fault of src/base/tooth.h and simulates worlds until one goes wrong. A fault that is not
# found within a fixed number of worlds is a hole in the simulator. Only the files
# that hold a planted fault are compiled again; two faults are searched for at a time.
# TEETH="18 19" tries only those. NO_BUILD=1 uses the programs as they are.
# SECONDS_EACH also limits each search to that much processor time.
set -u
build=${BUILD:-build/release}
seconds=${SECONDS_EACH:-0}
log=$build/teeth.log
mkdir -p "$build"
if [ -z "${NO_BUILD:-}" ]; then
  # Configuring finds the files that hold planted faults.
  { cmake -S . -B "$build" -G Ninja && ninja -C "$build" coracle_quorum_teeth coracle_servers_teeth; } > "$log" 2>&1 ||
    { tail -20 "$log"; exit 1; }
fi

count=$(grep -c '^  k[A-Z].*,$' src/base/tooth.h)
first_of_servers=$(sed '/only the simulation of whole servers/q' src/base/tooth.h | grep -c '^  k[A-Z].*,$')

# Prints one line about the fault with this number. The world that fails must pass without the fault.
search() {
  name=$(grep '^    ".*",$' src/base/tooth.h | sed -n "$(($1 + 1))p" | cut -d'"' -f2)
  program=$build/coracle_quorum_teeth worlds=2000
  [ "$1" -lt "$first_of_servers" ] || program=$build/coracle_servers_teeth worlds=50
  start=$(date +%s)
  out=$(CORACLE_TOOTH=$1 "$program" --worlds "$worlds" --failures 1 --seconds "$seconds" 2>&1)
  result=$?
  took=$(($(date +%s) - start))
  why=$(printf '%s\n' "$out" | grep -m 1 -o 'FAILED seed.*' || printf '%s\n' "$out" | tail -n 1)
  seed=$(printf '%s\n' "$why" | sed -n 's/^FAILED seed \([0-9]*\):.*/\1/p')
  if [ "$result" -eq 0 ]; then
    echo "MISSED $1: $name ($took s)"
  elif [ -n "$seed" ] && ! "$program" --seed "$seed" --worlds 1 > /dev/null 2>&1; then
    echo "MISSED $1: $name (seed $seed fails without it, too)"
  else
    echo "found  $1: $name ($took s: $why)"
  fi
}

report=$build/teeth.report
rm -f "$report"
# shellcheck disable=SC2046,SC2086
set -- ${TEETH:-$(seq 1 $((count - 1)))}
while [ $# -gt 0 ]; do
  search "$1" > "$report.a" &
  first=$!
  shift
  if [ $# -gt 0 ]; then search "$1" > "$report.b"; shift; fi
  wait "$first"
  cat "$report.a" "$report.b" 2> /dev/null | tee -a "$report"
  rm -f "$report.a" "$report.b"
done
missed=$(grep -c '^MISSED' "$report")
echo "$(grep -c '^found' "$report") passed, $missed failed"
[ "$missed" -eq 0 ]
