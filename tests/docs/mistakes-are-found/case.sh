# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
# shellcheck disable=SC2016
# Both checkers fail on pages that are wrong.
power_on 1
page() { printf '%b\n' "$1" > "$WORK/page.md"; SETTLING_SECONDS=0 run_page "$WORK/page.md"; }
page '```sh\nexport WORD=one\n```\n```sh\necho "$WORD  two three"\n```\n\n```text\none two ...\n```'
refuses "ended with 1" page '```sh\nfalse\ntrue\n```'
refuses "not what the page shows" page '```sh\necho one two\n```\n\n```text\none\n```'
refuses "use a fenced block" page 'Run:\n\n    true'
refuses "no block was run" page '<!-- not run: a reason -->\n```sh\nfalse\n```'

copy=$WORK/copy
mkdir -p "$copy/src" "$copy/tests"
cp -r README.md Makefile docs "$copy"
cp tests/suites.txt "$copy/tests"
echo '// A rule (ARCHITECTURE D99); see docs/gone.md.' > "$copy/src/cited.h"
echo '.PHONY: undescribed' >> "$copy/Makefile"
echo '[a](absent.md) [b](limits.md#absent) `tools/absent.sh` `make absent` `coracle absent` `coracle agent --timing fast` `--absent`' \
  > "$copy/docs/wrong.md"
echo 'Release 0.1.0 has `make suite NAME=absent`.' >> "$copy/docs/wrong.md"
cd "$copy" || exit
if "$TOP/tests/docs/references.py" "$CORACLE" > found; then fail "wrong references were accepted"; fi
for message in "docs/absent.md, which does not exist" "no heading #absent" "tools/absent.sh does not exist" "no target absent" \
  "no command absent" "agent has no flag --timing" "has the flag --absent" "docs/wrong.md is missing" "undescribed" "cites D99" \
  "names docs/gone.md" "names an old release" "docs/deletions.md: the test" "no suite absent"; do
  contains "the problems" "$(cat found)" "$message"
done
