# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by test runners: counts results, and closes with the reasons for skips and "N passed, N failed, N skipped".
report_passed=0 report_failed=0 report_skipped=0
declare -A report_reasons=()

count_passed() { report_passed=$((report_passed + ${1:-1})); }
count_failed() { report_failed=$((report_failed + ${1:-1})); }
count_total() { echo $((report_passed + report_failed + report_skipped)); }

# count_skipped REASON [COUNT]: for what no machine can be asked to have, such as data from outside the repository
count_skipped() {
  report_skipped=$((report_skipped + ${2:-1}))
  report_reasons[$1]=$((${report_reasons[$1]:-0} + ${2:-1}))
}

# count_missing REASON [COUNT]: for a missing tool or privilege, which is a failure in CI
count_missing() {
  if [ "${CI:-}" = true ]; then
    echo "FAILED: $1 (CI=true does not allow skipping ${2:-1} for that)"
    count_failed "${2:-1}"
  else
    count_skipped "$@"
  fi
}

# close_report [SUITE]: fails if a test failed or there was none
close_report() {
  local reason
  if [ "$(count_total)" = 0 ]; then
    echo "FAILED: no test was found"
    count_failed
  fi
  for reason in "${!report_reasons[@]}"; do echo "skipped ${report_reasons[$reason]}: $reason"; done | sort -k3
  echo "${1:+$1: }$report_passed passed, $report_failed failed, $report_skipped skipped"
  [ "$report_failed" = 0 ]
}

# sanitizer_reports FILE...: prints the first lines of the reports in these logs; fails if there is none. The exit status
# does not show them all: UBSan continues by default, and nobody waits for a daemon.
sanitizer_reports() { grep -saE -m 5 '(ERROR|WARNING): [A-Za-z]+Sanitizer|:[0-9]+: runtime error: ' "$@"; }

# count_suite NAME STATUS LOG: adds the results of a suite that ended with STATUS and wrote LOG
count_suite() {
  local name=$1 status=$2 log=$3 passed failed skipped count reason
  read -r passed failed skipped <<< "$(sed -nE 's/^(.*: )?([0-9]+) passed, ([0-9]+) failed(, ([0-9]+) skipped)?$/\2 \3 \5/p' "$log" | tail -n 1)"
  if [ -z "$passed" ]; then
    echo "FAILED: $name ended with status $status before its closing line"
    count_failed
    return
  fi
  skipped=${skipped:-0}
  if [ "$failed" = 0 ]; then
    if [ "$status" != 0 ]; then
      echo "FAILED: $name ended with status $status"
      failed=1
    elif [ $((passed + skipped)) = 0 ]; then
      echo "FAILED: $name ran no test"
      failed=1
    elif sanitizer_reports "$log" > /dev/null; then
      echo "FAILED: $name has a sanitizer report"
      failed=1
    fi
  fi
  count_passed "$passed"
  count_failed "$failed"
  while read -r _ count reason && [ "$skipped" -gt 0 ]; do
    count_skipped "$reason" "${count%:}"
    skipped=$((skipped - ${count%:}))
  done <<< "$(grep -aE '^skipped [0-9]+: ' "$log" || echo "skipped $skipped: $name gave no reason")"
  [ "$skipped" -le 0 ] || count_skipped "$name gave no reason" "$skipped"
}
