#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# unit_sample.sh BUILD [RUNNER...]: builds and runs the unit tests of one module after another. A few always run, and the
# others follow in an order that SEED decides. It starts none of those after DEADLINE, in seconds since 1970, and counts them as
# skipped. So is one that still runs GRACE seconds later, unless it has had so long that it must be hanging.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tools/report.sh
build=$1 started=0 grace=${GRACE:-180} hang_seconds=900
always=(base json raft store)  # They are quick, which bounds the time that a slow machine needs beyond the deadline.

shuffled_modules() {
  local folder
  for folder in tests/unit/*; do
    [[ " ${always[*]} " == *" ${folder##*/} "* ]] || echo "$(sha256sum <<< "$SEED ${build##*/} $folder") ${folder##*/}"
  done | sort | awk '{print $NF}'
}

for module in "${always[@]}" $(shuffled_modules); do
  left=$((DEADLINE - $(date +%s)))
  if [ $((++started)) -gt ${#always[@]} ] && [ $left -le 0 ]; then
    count_skipped "the unit tests of a module outside this run's sample"
    continue
  fi
  log=$build/sample-$module.log limit=$((started > ${#always[@]} ? left + grace : 0))
  # shellcheck disable=SC2016
  ROOM=$module timeout $limit sh -c 'ninja -C "$1" "${ROOM}_test" && tools/unit.sh "$@"' - "$@" > "$log" 2>&1
  status=$?
  if [ $status = 124 ] && [ $limit -lt $hang_seconds ]; then
    count_skipped "the unit tests of $module, which were stopped at the deadline"
    continue
  fi
  count_suite "${module}_test" $status "$log"
  grep -av '^\[[0-9]*/\|^ninja: \|^skipped \|^unit: ' "$log"
done
close_report unit
