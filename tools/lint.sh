#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# lint.sh [CHECK...]: part of `make check`. Runs shellcheck, flake8, mypy (on tools/ and tests/bench/), eslint, tsc (on src/) and tidy (clang-tidy on C++ tests and the
# shim) on every file that is not listed in tools/lint_exempt.txt. That list names the files that are older than these checks:
# an entry follows its file when that moves, and no new file is added. The check "assertions" covers all test scripts.
set -euo pipefail
cd "$(dirname "$0")/.."
files=$(git ls-files -co --exclude-standard | while read -r file; do [ ! -f "$file" ] || echo "$file"; done)
checked=$(grep -vxFf tools/lint_exempt.txt <<< "$files")

scripts() {  # scripts EXTENSION INTERPRETER: by their name or, without an extension, by their first line
  grep "\.$1\$" <<< "$checked" || true
  # shellcheck disable=SC2016
  grep -v '\.[^/]*$\|^tests/fuzz/corpus/' <<< "$checked" |
    xargs -r awk -v first="^#!.*[/ ]($2)( |\$)" 'FNR == 1 && $0 ~ first {print FILENAME} {nextfile}'
}

check_exempt() {
  local stale
  stale=$(grep -vxFf <(echo "$files") tools/lint_exempt.txt) || return 0
  echo "tools/lint_exempt.txt names files that do not exist: $stale"
  return 1
}
# Cases are sourced by their runners, which define the variables that they use and read those that they set.
# Functions are often called by name, as by `eventually`, which looks unreachable.
check_shellcheck() { scripts sh 'sh|bash|dash' | xargs shellcheck --external-sources --exclude=SC1091,SC2153,SC2034,SC2317; }
check_flake8() { scripts py python3 | xargs /usr/bin/flake8 --max-line-length 140; }
check_mypy() {
  scripts py python3 | grep -E '^(tools/|tests/bench/[^/]*$)' | xargs /usr/bin/mypy --strict --follow-imports=silent --no-error-summary --cache-dir build/mypy
}
check_eslint() {
  tools/node_tools.sh && grep -E '\.[cm]?js$' <<< "$checked" |
    NODE_PATH=$PWD/build/node-tools/node_modules xargs build/node-tools/node_modules/.bin/eslint -c tools/eslint.config.cjs
}
check_tsc() {
  tools/node_tools.sh && grep '^src/.*\.js$' <<< "$checked" | xargs build/node-tools/node_modules/.bin/tsc --noEmit --allowJs --checkJs --strict --skipLibCheck --target es2022
}
check_tidy() { grep -E '^(tests|port/linux/shim)/.*\.(cc|h)$' <<< "$checked" | xargs tools/tidy_tests.py; }

# `set -e` ignores the failure of `! command` and of all but the last part of `[ a ] && [ b ]`. As a statement of its own,
# other than a function's last, neither asserts anything.
check_assertions() {
  # shellcheck disable=SC2016
  grep '^tests/.*\.sh$' <<< "$files" | xargs awk '
    function report() { if (suspect) { print suspect ": this cannot fail under set -e; add || fail"; found = 1 } }
    !/^ *\}/ || FNR == 1 { report() }
    { suspect = "" }
    !continued && (/^ *! / && !/&&/ || /^ *\[.*\] && \[.*\]$/) && !/\|\||\\$/ { suspect = FILENAME ":" FNR }
    { continued = /(\\|&&|\|)$/ }
    END { report(); exit found }'
}

[ $# -gt 0 ] || set -- exempt shellcheck flake8 mypy eslint tsc assertions tidy
status=0
for check; do
  if "check_$check"; then echo "lint: $check ok"; else echo "lint: $check FAILED"; status=1; fi
done
exit $status
