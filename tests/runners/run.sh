#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the test runners and assertions themselves: each must fail when it is given a failure. Needs no build and no root.
# shellcheck disable=SC2016,SC2317
set -uo pipefail
. "$(dirname "$0")/../lib/runner.sh"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export TOP WORK=$scratch SHORTEST_WAIT=0 CI='' ROOM='' CASE_RECORDS='' FRESH=''

# expect "PASSED FAILED SKIPPED" WHAT COMMAND...: the closing line has these counts, and the exit status agrees
expect() {
  local passed failed skipped output status
  read -r passed failed skipped <<< "$1"
  output=$("${@:3}" 2>&1)
  status=$?
  if [[ ${output##*$'\n'} =~ (^|: )"$passed passed, $failed failed, $skipped skipped"$ && $((status != 0)) = $((failed != 0)) &&
    $output == *"${SAYS:-}"* ]]; then
    count_passed
  else
    echo "FAILED: $2: expected $1 ${SAYS:-}, got status $status and:"
    echo "    ${output//$'\n'/$'\n    '}"
    count_failed
  fi
}

# suite TEXT...: runs a suite with these cases, as the end-to-end runners do. $BEFORE runs before the first.
suite() {
  local text number=0
  rm -rf "$scratch/cases"
  mkdir "$scratch/cases"
  for text; do
    mkdir "$scratch/cases/$((++number))"
    echo "$text" > "$scratch/cases/$number/case.sh"
  done
  bash -euo pipefail -c '. "$TOP/tests/lib/runner.sh"
    KUBECTL_MINOR=${KUBECTL_MINOR:-34}
    select_cases self "$WORK/cases"
    trap "close_cases \$? || exit 1" EXIT
    run_case() { . "$WORK/cases/$CASE/case.sh"; }
    after_failure() { cat "$WORK/$CASE.log"; }
    eval "${BEFORE:-}"
    run_cases'
}
passes() { expect "1 0 0" "$1" suite "$1"; }
fails() { expect "0 1 0" "$1" suite "$1"; }

passes 'equal x "$(echo a)" a; equal x "$(true)" ""; lacks x "$(echo a)" b; contains x "$(echo abc)" b'
passes 'equal x "$(grep -c a /dev/null || true)" 0; if out=$(false); then exit 1; fi; out=$(false) || true'
passes 'equal x "$(yes | head -n 1)" y; (false; true) & wait $! || true'
passes 'refuses No ls /no/such; eventually 0 true; eventually_equal 0 "" processes "no such proces[s]"; timed x 2 2'
passes 'prints_other_than a echo b'
SAYS='FAILED: case.sh:1: status 1 at: false' fails 'false; true'
fails 'false | true'
fails 'equal x a b'
fails 'lacks x abc b'
fails 'contains x abc d'
fails 'contains x abc ""'
fails 'lacks x "$(false)" a'
fails 'lacks x "$(false && true)" a'
fails 'lacks x "$(false)" "$(echo a)"'
fails 'lacks x "$(false; echo b)" a'
fails 'check() { lacks x "$(false)" a; }; if check; then :; fi'
fails 'equal x "$(false)" ""'
fails 'equal x "$(exit 3)" ""'
fails 'equal x "$(false | wc -l)" 0'
fails 'equal x "$(false)" "$(false)"'
fails 'contains x "$(echo a; false)" a'
fails 'for each in $(false); do false; done'
fails 'local each=$(false); exit 0'
fails 'read -r each <<< "$(false)"'
fails 'prints_other_than a false'
fails 'eventually 0 false'
fails 'eventually_equal 0 "" false'
fails 'refuses "" true'
fails 'refuses a sh -c "echo b; exit 1"'
fails 'refuses "not found" no-such-command'
fails 'ulimit -c 0; refuses a sh -c "echo a; kill -SEGV \$\$"'
fails 'timed x 2 1'
fails 'echo "a.cc:1:2: runtime error: overflow"'

expect "2 1 0" "a failure among cases" suite true false true
expect "0 1 0" "no case" suite
BEFORE=false expect "0 2 0" "a runner that fails early" suite true true
BEFORE='exit 0' expect "0 2 0" "a runner that exits early" suite true true
SAYS="skipped 2: needs no-such-tool" expect "1 0 2" "a missing tool" suite true '# needs: sh no-such-tool' '# needs: no-such-tool'
CI=true expect "1 1 0" "a missing tool in CI" suite true '# needs: no-such-tool'
KUBECTL_MINOR=20 expect "1 0 1" "an old kubectl" suite true '# kubectl: any'

mkdir "$scratch/bin"
printf '#!/bin/sh\necho 1000\n' > "$scratch/bin/id"
chmod +x "$scratch/bin/id"
for name in kubectl cluster images; do
  cases=("$TOP/tests/$name"/*/case.sh)
  SAYS="needs root" PATH=$scratch/bin:$PATH expect "0 0 ${#cases[@]}" "$name without root" "$TOP/tests/$name/run.sh" "$scratch"
  CI=true PATH=$scratch/bin:$PATH expect "0 ${#cases[@]} 0" "$name without root in CI" "$TOP/tests/$name/run.sh" "$scratch"
done

# unit XML SCRIPT: runs tools/unit.sh on a binary that reports these test cases and then runs the script
unit() {
  printf '<testsuites>%s</testsuites>' "$1" > "$scratch/report.xml"
  printf '#!/bin/sh\ncp "$WORK/report.xml" "${2#*xml:}"\n%s\n' "$2" > "$scratch/base_test"
  chmod +x "$scratch/base_test"
  ROOM=base "$TOP/tools/unit.sh" "$scratch"
}
good='<testcase classname="A" name="B" status="run"/>'
skip() { echo "<testcase classname='A' name='C' status='run'><skipped message='a.cc:1&#x0A;skipped: $1'/></testcase>"; }
expect "1 0 0" "a unit test" unit "$good" true
expect "1 1 0" "a failed unit test" unit "$good<testcase classname='A' name='C' status='run'><failure/></testcase>" false
expect "1 1 0" "a crash after the last test" unit "$good" 'ulimit -c 0; kill -SEGV $$'
expect "1 1 0" "a sanitizer report" unit "$good" 'echo "==1==ERROR: LeakSanitizer: detected memory leaks"'
expect "0 1 0" "exit(0) in a test" unit "$good" 'rm "${2#*xml:}"'
expect "0 1 0" "no unit test" unit "" true
ROOM=json expect "0 1 0" "a missing binary" "$TOP/tools/unit.sh" "$scratch"
SAYS="skipped 1: needs root" expect "1 0 1" "a skipped unit test" unit "$good$(skip 'needs root')" true
CI=true expect "1 1 1" "skipped unit tests in CI" unit "$good$(skip 'needs root')$(skip 'no oracle')" true

# sample PERCENT [FACTOR]: prints the filter that a binary gets. Its 100 tests took from 1 to 100 ms, times the factor.
sample() {
  local n
  mkdir -p "$scratch/times"
  for n in {1..100}; do echo "<testcase classname='A' name='T$n' time='$((n * ${2:-1}))e-3'/>"; done |
    sed '1s/^/<testsuites>/; $s,$,</testsuites>,' > "$scratch/times/test-base_test.xml"
  SLOW_SAMPLE="$scratch/times 1 $1" unit "$good" 'echo "filter $GTEST_FILTER;" >&3' 3>&1
}
SAYS=":A.T86:" expect "1 0 15" "slow tests outside the sample" sample 0
GTEST_FILTER=-A.B SAYS="filter -A.B:A.T98:A.T99:A.T100;" expect "1 0 3" "the slowest tests are in no sample" sample 100
for factor in 1 1000; do expect "1 0 9" "a sample's size does not depend on the speed" sample 50 $factor; done

listing='[ "$1" != --gtest_list_tests ] || printf "A.\n  Nft\n"; echo "filter $GTEST_FILTER;" >&3'
emulated() { NOT_EMULATED=A.Nft unit "$good" "$listing" 3>&1; }
SAYS=":A.Nft;" expect "1 0 1" "a test that the emulator cannot run" emulated

# modules SEED SCRIPT: runs a sample of modules. Each has the same binary.
modules() {
  local folder
  unit "$good" "$2" > /dev/null
  mkdir -p "$scratch/modules"
  : > "$scratch/modules/build.ninja"
  for folder in "${all_modules[@]}"; do
    cp "$scratch/base_test" "$scratch/modules/${folder##*/}_test"
    echo "build ${folder##*/}_test: phony" >> "$scratch/modules/build.ninja"
  done
  SEED=$1 "$TOP/tools/unit_sample.sh" "$scratch/modules"
}
all_modules=("$TOP"/tests/unit/*)
expect "3 0 $((${#all_modules[@]} - 3))" "a sample of modules" modules 1 true
expect "3 3 $((${#all_modules[@]} - 3))" "a sample of failing modules" modules 1 false
for seed in 1 2; do modules $seed true > "$scratch/modules-$seed"; done
modules 1 true > "$scratch/modules-again"
passes 'cmp "$WORK"/modules-{1,again}; refuses differ cmp "$WORK"/modules-{1,2}'

# sum STATUS OUTPUT: what `make test` makes of a suite that prints this and ends so
sum() {
  printf '%b\n' "$2" > "$scratch/suite.log"
  bash -c '. "$TOP/tools/report.sh"; count_passed; count_suite x "$1" "$WORK/suite.log"; close_report' - "$1"
}
expect "4 0 0" "a suite" sum 0 "x: 3 passed, 0 failed"
expect "4 2 0" "a suite with failures" sum 1 "3 passed, 2 failed, 0 skipped"
expect "4 1 0" "a suite that fails after its closing line" sum 139 "3 passed, 0 failed"
expect "1 1 0" "a suite without a closing line" sum 0 "starting"
expect "1 1 0" "a suite without tests" sum 0 "0 passed, 0 failed, 0 skipped"
SAYS="skipped 2: needs root" expect "2 0 3" "a suite with skips" sum 0 "skipped 2: needs root\nx: 1 passed, 0 failed, 3 skipped"

part() { bash -euo pipefail -c '. "$TOP/tests/lib/runner.sh"; for each; do run_part "$WORK/part.log" sh -c "$each"; done; close_report' - "$@"; }
expect "3 1 0" "a part that fails before one that passes" part 'echo "a: 1 passed, 0 failed"; false' 'echo "b: 2 passed, 0 failed"'

mkdir "$scratch/records"
CASE_RECORDS=$scratch/records expect "1 1 1" "recorded cases" suite true false '# needs: no-such-tool'
SAYS=flaky CASE_RECORDS=$scratch/records expect "1 2 0" "only a case that has passed is not repeated" suite false true false

# The conformance runner, with 30 replays of which one fails once.
mkdir "$scratch/replays"
cp "$TOP"/tests/conformance/{run,replay}.py "$scratch/replays"
echo 'from unittest.mock import Mock; tls_context = Mock(); Test = lambda: Mock(told=str)' > "$scratch/replays/cluster.py"
printf '%s\n' 'from replay import replays' 'divisors = list(range(31))' \
  'for n in range(30): replays(str(n))(lambda test: 1 / divisors.pop(0))' > "$scratch/replays/fake_tests.py"
SAYS=flaky expect "29 1 0" "a flaky replay" python3 "$scratch/replays/run.py"

. "$TOP/tests/runners/test_all.sh"
. "$TOP/tests/runners/slice.sh"
. "$TOP/tests/runners/layers.sh"
. "$TOP/tests/runners/try_leaks.sh"
close_report runners
