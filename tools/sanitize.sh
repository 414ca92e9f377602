#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make suite NAME=sanitize`: the unit tests and the kubectl cases under AddressSanitizer, LeakSanitizer and UndefinedBehaviorSanitizer.
# Every process writes its reports to build/sanitize/reports, and each report is a failure: no test has to notice that a daemon
# died or leaked. ROOM=x runs only that module's unit tests, CASES="a b" only those kubectl cases.
# With --sample it runs only unit_sample.sh.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
build=build/sanitize
reports=$PWD/$build/reports
read -ra cases <<< "${CASES:-}"
. tools/report.sh

# clang at -O0 instruments twice as fast as g++. The release build judges warnings.
configure() {
  grep -qs '^CMAKE_CXX_COMPILER:.*clang' $build/CMakeCache.txt || rm -rf $build  # A change of the compiler would discard the options.
  cmake -S . -B $build -G Ninja -DCORACLE_SANITIZE=ON -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS=-w \
    -DCORACLE_MBEDTLS_PREFIX="$(tools/mbedtls.sh)" -DCMAKE_C_COMPILER=clang-14 -DCMAKE_CXX_COMPILER=clang++-14 \
    -DCMAKE_CXX_COMPILER_LAUNCHER="$(command -v ccache)" > $build.configure.log 2>&1 || { cat $build.configure.log; return 1; }
}

suite() {  # suite NAME COMMAND...
  echo "== $1"
  "${@:2}" 2>&1 | tee "$build/$1.log"
  count_suite "$1" "${PIPESTATUS[0]}" "$build/$1.log"
}

targets=()
if [ -n "${ROOM:-}" ] || [ ${#cases[@]} = 0 ]; then
  for module in tests/unit/${ROOM:-*}/; do targets+=("$(basename "$module")_test"); done
fi
unit_tests=${#targets[@]}
if [ -z "${ROOM:-}" ] || [ ${#cases[@]} != 0 ]; then targets+=(coracle); fi
runner=tools/unit.sh
mkdir -p build
configure || exit 1
if [ "${1:-}" = --sample ]; then
  runner=tools/unit_sample.sh targets=()  # It builds what it selects.
else
  ninja -C $build "${targets[@]}" || exit 1
fi

rm -rf "$reports"
mkdir -m 1777 "$reports"  # some tests run the program as another user
# handle_abort makes a report of a failed assertion, too.
options="log_path='$reports/report':log_exe_name=1:handle_abort=1"
export ASAN_OPTIONS=$options:detect_leaks=1:detect_stack_use_after_return=1:check_initialization_order=1
export UBSAN_OPTIONS=$options:print_stacktrace=1
export SANITIZED=1  # a case that cannot make an assertion prints "skipped assertion: REASON" instead

[ "$unit_tests" = 0 ] || suite unit $runner $build
if [[ " ${targets[*]} " == *" coracle "* ]]; then
  WORK_NAME=sanitize suite kubectl tests/kubectl/run.sh $build "${cases[@]}"
  while read -r line; do count_skipped "$line"; done < <(sed -n 's/^skipped assertion: /an assertion on /p' build/test-sanitize/*.log)
fi

for report in "$reports"/*; do
  [ -e "$report" ] || continue
  echo "== FAILED: ${report#"$PWD"/}"
  head -n 40 "$report"
  count_failed
done
close_report sanitize
