#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make test-all`: runs the suites of tests/suites.txt, or the named ones, and ends with one table. Usage: test_all.sh BUILD [SUITE...]
# Results are kept in build/test-all until a file that the suite reads changes (tests/suite_inputs.txt), and a suite that has passed is
# not run again. One that fails and then passes with the same code is flaky, which is a failure.
# FRESH=1 discards the results of the selected suites first.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tools/report.sh
[ $# != 0 ] || { echo "usage: test_all.sh BUILD [SUITE...]" >&2; exit 2; }
export BUILD=${1%/}
results=$PWD/build/test-all fresh=${FRESH:-}
# A selection from the caller's environment would record a part of a suite as the whole.
unset MAKEFLAGS FRESH CASES ROOM ONLY SAMPLE SEED SEEDS NUMBER FUZZ MUTANTS ROWS TEETH KINDS RELEASE SUITE CASE_RECORDS
trap 'echo "interrupted; run it again to continue"; exit 130' INT TERM HUP

. tools/suite_table.sh
names=()
for name in "${@:2}"; do require_suite "$name"; done
for name in "${suite_names[@]}"; do has_flag "$name" optional || names+=("$name"); done
[ $# = 1 ] || mapfile -t names < <(printf '%s\n' "${@:2}" | awk '!seen[$0]++')
git ls-files > /dev/null || exit 2

code_digest() {  # code_digest SUITE
  local paths=(. ':!tests/suites.txt' ':!tests/suite_inputs.txt') path readers
  while read -r path readers; do
    has_flag "$1" tree || [[ " $readers " == *" $1 "* ]] || paths+=(":!$path")
  done < <(grep '^[^#]' tests/suite_inputs.txt)
  has_flag "$1" docs || paths+=(':!*.md' ':!docs')
  { echo "$BUILD ${suite_commands[$1]}"; git ls-files -zco --exclude-standard "${paths[@]}" | sort -z | xargs -0 cksum 2>&1; } | sha256sum
}
is_current() { [ "$(cat "$results/$1/code" 2> /dev/null)" = "$(code_digest "$1")" ]; }

# judge SUITE STATUS SECONDS: writes its closing lines and its row. The subshell keeps its counts apart from the total.
judge() (
  state=$results/$1 verdict=ok
  count_suite "$1" "$2" "$state/log"
  if [ "$report_failed" != 0 ]; then
    verdict=FAILED
    cp -n "$state/log" "$state/failed.log"
  elif [ -e "$state/failed.log" ]; then
    verdict=FLAKY
    count_failed
  elif [ "$report_passed" = 0 ]; then
    verdict=skipped
  fi
  close_report "$1" > "$state/counts"
  echo "$verdict $report_passed $report_failed $report_skipped $3" > "$state/row"
)

run_suite() {
  local state=$results/$1 begin=$SECONDS records='' status
  if [ -n "$fresh" ] || ! is_current "$1"; then rm -rf "$state"; fi
  if grep -qs '^ok ' "$state/row"; then return; fi
  mkdir -p "$state"
  rm -f "$state/row"
  code_digest "$1" > "$state/code"
  ! has_flag "$1" cases || records=$state
  echo "== $1"
  STATE=$state CASE_RECORDS=$records run_suite_command "$1" 2>&1 | tee "$state/log"
  status=$?
  judge "$1" $status $((SECONDS - begin))
}

print_row() { printf '%-16s %-9s %7s %7s %8s %8s\n' "$@"; }

for name in "${names[@]}"; do run_suite "$name"; done
printf '\nThe logs are in build/test-all.\n'
print_row SUITE RESULT PASSED FAILED SKIPPED SECONDS
for name in "${names[@]}"; do
  read -ra row < "$results/$name/row"
  if is_current "$name"; then
    count_suite "$name" 0 "$results/$name/counts"
  else
    row[0]=OUTDATED  # The code has changed during this run.
    count_failed
  fi
  print_row "$name" "${row[@]}"
done
close_report
