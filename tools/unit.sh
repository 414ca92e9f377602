#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# unit.sh BUILD [RUNNER...]: the unit tests of every module in tests/unit, or of one (ROOM=x), each binary by RUNNER if there
# is one (an emulator). A binary fails if it is missing, has no test, ends early or badly, or prints a sanitizer report.
# SLOW_SAMPLE="BUILD SEED PERCENT" runs only a sample of the slow tests (slow_tests.py), and counts the others as skipped.
# So are those that match the filter NOT_EMULATED.
set -uo pipefail
top=$(cd "$(dirname "$0")/.." && pwd)
. "$top/tools/report.sh"
build=$1
shift

list_tests() {  # list_tests FILTER COMMAND...
  GTEST_FILTER=$1 "${@:2}" --gtest_list_tests | awk '/^[^ ]/ { suite = $1 } /^  / { print suite $1 }'
}
leave_out() {  # leave_out TEST REASON: extends the caller's $filter
  [[ $filter: != *:"$1":* ]] || return 0
  [[ $filter == *-* ]] || filter+=-
  filter+=:$1
  count_skipped "$2"
}

run_binary() {  # run_binary NAME [RUNNER...]
  local name=$1 log=$build/test-$1.log xml=$build/test-$1.xml status results result detail problem=
  local passed=$report_passed failed=$report_failed skipped=$report_skipped
  shift
  local filter=${GTEST_FILTER:-*} test
  for test in $([ -z "${NOT_EMULATED:-}" ] || list_tests "$NOT_EMULATED" "$@" "$build/$name"); do
    leave_out "$test" "the emulator lacks a system call"
  done
  # shellcheck disable=SC2086
  for test in $([ -z "${SLOW_SAMPLE:-}" ] || "$top/tools/slow_tests.py" $SLOW_SAMPLE "$name"); do
    leave_out "$test" "a slow test outside this run's sample"
  done
  rm -f "$xml"
  GTEST_FILTER=$filter "$@" "$build/$name" --gtest_brief=1 --gtest_output="xml:$xml" > "$log" 2>&1
  status=$?
  results=$("$top/tools/gtest_results.py" "$xml" 2> /dev/null) || problem="ended with status $status and no results"
  while read -r result detail; do
    case "$result $detail" in
      passed*) count_passed ;;
      failed*) echo "FAILED: $name: $detail"; count_failed ;;
      "skipped no oracle") count_skipped "needs upstream's test data, which is not in the repository (see tests/README.md)" ;;
      skipped*) count_missing "$detail" ;;
    esac
  done <<< "$results"
  [ -n "$problem$results${test:-}" ] || [ -n "${ALLOW_NO_TESTS:-}" ] || problem="has no test"
  [ -n "$problem" ] || [ "$status" = 0 ] || grep -q ^failed <<< "$results" || problem="ended with status $status"
  if sanitizer_reports "$log"; then problem="has a sanitizer report"; fi
  if [ -n "$problem" ]; then
    echo "FAILED: $name $problem"
    count_failed
  fi
  [ "$status" = 0 ] || grep -av ': Skipped$\|^skipped: ' "$log" | tail -n 40 | sed 's/^/    /'
  echo "$name: $((report_passed - passed)) passed, $((report_failed - failed)) failed, $((report_skipped - skipped)) skipped"
}

for module in "$top"/tests/unit/${ROOM:-*}; do
  run_binary "${module##*/}_test" "$@"
done
close_report unit
