# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# Sourced by run.sh: the slice of suites that CI runs. First the real table, and then CI's scripts in a tree of their own.

# rows: "SUITE CASE" for each candidate
rows() { awk '/^[^#]/ && $2 != "-" {print $1, $3}' "$TOP/tests/slice.txt" | sort; }
# slices SEEDS: the slices of so many seeds, as lines "SEED SUITE CASE"
slices() {
  PYTHONPATH=$TOP/tools python3 -c 'import slice, sys
table = slice.read_table()
for seed in range(int(sys.argv[1])):
    for suite, case in slice.select(table, str(seed), slice.SLICE_SECONDS):
        print(seed, suite, case)' "$1"
}
rows > "$WORK/rows"
slices 500 > "$WORK/slices"
awk 'NR == FNR {seconds[$1, $3] = $2; next} {sum[$1] += seconds[$2, $3]} END {for (seed in sum) print sum[seed]}' \
  "$TOP/tests/slice.txt" "$WORK/slices" | sort -n > "$WORK/durations"
first_words() { awk '/^[^#]/ {print $1}' "$TOP/tests/$1" | sort -u; }
first_words suites.txt > "$WORK/suites"
first_words slice.txt > "$WORK/classified"

passes 'equal "the suites of slice.txt" "$(< "$WORK/classified")" "$(< "$WORK/suites")"'
passes 'while read -r _ name; do compgen -G "$TOP/tests/*/$name/case.sh" || fail "no case $name"; done < "$WORK/rows"'
passes 'equal "the cases of 500 slices" "$(cut -d" " -f2- "$WORK/slices" | sort -u)" "$(< "$WORK/rows")"'
passes 'equal "the suites of 20 slices" "$(awk "\$1 < 20" "$WORK/slices" | cut -d" " -f2 | sort -u)" "$(cut -d" " -f1 "$WORK/rows" | sort -u)"'
passes 'equal "slices that are not empty" "$(wc -l < "$WORK/durations")" 500; [ "$(tail -n 1 "$WORK/durations")" -le 180 ]'
passes 'equal "a repeated slice" "$("$TOP/tools/slice.py" 7)" "$(sed -n "s/^7 //p" "$WORK/slices")"'

# All other steps of CI are a program that passes, and so is the case "good".
ci=$WORK/ci
mkdir -p "$ci"/{.ci,bin,tools/boot,tests/{chaos,growth,upgrade,boot}}
cp "$TOP/.ci/run" "$ci/.ci"
cp "$TOP"/tools/{test_platforms.sh,test_slice.sh,slice.py,suite_table.sh,steps.sh,report.sh} "$ci/tools"
printf '#!/bin/sh\necho "1 passed, 0 failed"\n' > "$ci/bin/make"
chmod +x "$ci/bin/make"
for program in tools/{deps,boot/deps,cross,sanitize}.sh tests/{chaos,growth,upgrade,boot}/run.sh; do cp "$ci/bin/make" "$ci/$program"; done
touch "$ci/tests/growth/always_by_number.txt"
printf '%s\n' 'a status [ $CASES = good ]' 'b status [ $CASES = good ]' > "$ci/tests/suites.txt"
run_ci() {  # run_ci ROW...: of slice.txt
  printf '%s\n' "$@" > "$ci/tests/slice.txt"
  PART=${CI_PART-sanitize} SEED=${CI_SEED:-1} PATH=$ci/bin:$PATH "$ci/.ci/run" 2> /dev/null
}
expect "4 0 0" "CI with a slice that passes" run_ci 'a 90 good' 'b 90 good'
expect "3 1 0" "CI with a slice that fails" run_ci 'a 90 good' 'b 90 bad'
expect "3 0 0" "CI with a case that does not fit" run_ci 'a 90 good' 'b 181 bad'
expect "2 1 0" "CI with an empty slice" run_ci 'a - too long'
expect "2 1 0" "CI with a slice of an unknown suite" run_ci 'c 90 good'
for seed in $(seq 12); do CI_PART='' CI_SEED=$seed run_ci 'a - too long' | sed -n "s/^The part '\([a-z-]*\)'.*/\1/p"; done > "$WORK/parts"
passes 'equal "the parts of 12 seeds" "$(sort -u "$WORK/parts" | xargs)" "arm-board arm-unit sanitize upgrade"'
printf '#!/bin/sh\necho "0 passed, 1 failed"; false\n' | tee "$ci"/tools/{cross,sanitize}.sh "$ci/tests/boot/run.sh" > "$ci/tests/upgrade/run.sh"
CI_PART=sanitize expect "2 1 0" "CI with a failure under the sanitizers" run_ci 'a 90 good'
CI_PART=arm-board expect "1 1 0" "CI with a failure on the ARM board" run_ci 'a 90 good'
CI_PART=arm-unit expect "1 1 0" "CI with a failure in the ARM emulator" run_ci 'a 90 good'
CI_PART=upgrade expect "3 1 0" "CI with a failed upgrade" run_ci 'a 90 good'

# The groups of long cases.
passes 'while read -r group suite name; do
  [[ $group == [123] && -e $TOP/tests/$suite/$name/case.sh ]] || fail "no case $name in a group"
done < <(grep "^[^#]" "$TOP/tests/long_cases.txt")'
printf '%s\n' '1 self 1' '2 self 2' '2 other 3' > "$WORK/long"
LONG_CASES_FILE=$WORK/long LONG_CASES=1 expect "2 0 1" "the first group" suite true false true
LONG_CASES_FILE=$WORK/long LONG_CASES=2 expect "1 1 1" "the second group" suite true false true
LONG_CASES_FILE=$WORK/long LONG_CASES=all expect "2 1 0" "all groups" suite true false true
