#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# unit_sample.sh BUILD [RUNNER...]: builds and runs the unit tests of three modules that SEED selects: two of those on which
# stored data depend, and one of the others. Each of the remaining modules counts as a skipped test.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tools/report.sh
build=$1 core=(base json raft store) others=()
for folder in tests/unit/*; do
  [[ " ${core[*]} " == *" ${folder##*/} "* ]] || others+=("${folder##*/}")
done

draw() {  # draw COUNT MODULE...
  local module
  for module in "${@:2}"; do echo "$(sha256sum <<< "$SEED ${build##*/} $module") $module"; done | sort | awk -v count="$1" 'NR <= count {print $NF}'
}

mapfile -t modules < <(draw 2 "${core[@]}"; draw 1 "${others[@]}")
for module in "${modules[@]}"; do
  log=$build/sample-$module.log
  { ninja -C "$build" "${module}_test" && ROOM=$module tools/unit.sh "$@"; } > "$log" 2>&1
  count_suite "${module}_test" $? "$log"
  grep -av '^\[[0-9]*/\|^ninja: \|^skipped \|^unit: ' "$log"
done
count_skipped "the unit tests of a module outside this run's sample" $((${#core[@]} + ${#others[@]} - ${#modules[@]}))
close_report unit
