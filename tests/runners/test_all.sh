# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016,SC2119,SC2120
# Sourced by run.sh: tools/test_all.sh in a tree of its own. Each fake suite runs the script build/NAME, which does not count as code.
tree=$WORK/tree
mkdir -p "$tree"/{tools,tests,build}
cp "$TOP"/tools/{test_all,suite,suite_table,report}.sh "$tree/tools"
git init -q "$tree"
echo build > "$tree/.gitignore"
printf '%s\n' 'a cases . build/a' 'b docs . build/b' 'c status,tree . build/c' 'd optional,standalone . build/d' > "$tree/tests/suites.txt"
echo "of-a a" > "$tree/tests/suite_inputs.txt"
fake() { echo "$2" > "$tree/build/$1"; }
all() { "$tree/tools/test_all.sh" build "$@"; }

fake a 'echo "2 passed, 0 failed"'
fake b 'echo "skipped 4: needs data"; echo "0 passed, 0 failed, 4 skipped"'
fake c true
SAYS="b                skipped" expect "3 0 4" "all suites" all
fake a false
fake b 'echo "4 passed, 0 failed"'
expect "7 0 0" "a skipped suite is repeated, and a passed one is not" all
fake b 'echo "5 passed, 0 failed"'
touch "$tree/page.md"
expect "8 0 0" "a page concerns only the suites that read the manual" all
echo 1 > "$tree/code"
expect "6 1 0" "new code repeats all, and a failure does not stop the run" all
fake a 'echo "2 passed, 0 failed"'
for _ in 1 2; do SAYS=FLAKY expect "2 1 0" "a suite that passes only on a retry" all a; done
FRESH=1 expect "2 0 0" "discarded results" all a
fake c false
FRESH=1 expect "0 1 0" "a suite without a closing line that fails" all c
fake c 'echo 2 > code'
FRESH=1 SAYS=OUTDATED expect "0 1 0" "code that changes during the run" all c

fake a 'touch "$CASE_RECORDS/one"; kill "$TEST_ALL_PID"; false'
(TEST_ALL_PID=$BASHPID; export TEST_ALL_PID; exec "$tree/tools/test_all.sh" build a > /dev/null)
fake a '[ -e "$CASE_RECORDS/one" ] && [ -z "$CASES" ] && echo "2 passed, 0 failed"'
CASES=some expect "2 0 0" "an interrupted suite continues" all a
echo 3 > "$tree/code"
expect "0 1 0" "the records of cases go with the code" all a

fake a 'echo "2 passed, 0 failed"'
fake c true
FRESH=1 all > /dev/null
for name in a b c; do fake $name false; done
touch "$tree/of-a"
expect "5 2 0" "a suite's own file concerns only that suite and those that read the whole tree" all

fake d 'echo "$CASES of $BUILD"; echo "6 passed, 0 failed, 0 skipped"'
expect "6 0 0" "an optional suite that is named" all d
one() { "$tree/tools/suite.sh" build "$1"; }
CASES="x y" SAYS="x y of build" expect "6 0 0" "one suite gets its variables" one d
fake d 'echo "5 passed, 1 failed, 0 skipped"; false'
expect "5 1 0" "one suite that fails" one d
passes "refuses 'Choose from: a b c d' $tree/tools/suite.sh build e"
printf 'rule fail\n  command = echo no daemon; false\nbuild coracle coracle-shim: fail\n' > "$tree/build/build.ninja"
passes "refuses 'no daemon' $tree/tools/suite.sh build a"

for runner in "$TOP"/tests/*/{run,setup}.sh; do
  name=$(basename "${runner%/*}")
  grep -q "^$name \| tests/$name/run.sh" "$TOP/tests/suites.txt" || { echo "FAILED: tests/suites.txt lacks the suite $name"; count_failed; }
done
