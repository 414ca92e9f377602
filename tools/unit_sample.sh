#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# unit_sample.sh BUILD [RUNNER...]: builds and runs the unit tests of one module after another, in an order that SEED decides.
# Beyond the first four it starts no module after DEADLINE, in seconds since 1970, and counts those as skipped.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tools/report.sh
build=$1 started=0

shuffled_modules() {
  local folder
  for folder in tests/unit/*; do echo "$(sha256sum <<< "$SEED ${build##*/} $folder") ${folder##*/}"; done | sort | awk '{print $NF}'
}

for module in $(shuffled_modules); do
  if [ $((++started)) -gt 4 ] && [ "$(date +%s)" -ge "$DEADLINE" ]; then
    count_skipped "the unit tests of a module outside this run's sample"
    continue
  fi
  log=$build/sample-$module.log
  { ninja -C "$build" "${module}_test" && ROOM=$module tools/unit.sh "$@"; } > "$log" 2>&1
  count_suite "${module}_test" $? "$log"
  grep -av '^\[[0-9]*/\|^ninja: \|^skipped \|^unit: ' "$log"
done
close_report unit
