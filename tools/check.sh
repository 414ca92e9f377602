#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make check`: layers and banned constructs, recipes of images, linters, formatting, clang-tidy. `make suite NAME=analyze` looks deeper,
# and takes long.
set -uo pipefail
build=$1
cd "$(dirname "$0")/.." || exit 1
. tools/report.sh

check() {  # check NAME COMMAND...
  if "${@:2}"; then count_passed; else echo "FAILED: $1"; count_failed; fi
}
format() {
  local files
  mapfile -t files <<< "$(git ls-files -co --exclude-standard '*.cc' '*.h')"
  if clang-format-14 --dry-run -Werror "${files[@]}" 2> build/format.log; then
    echo "format: ${#files[@]} files"
  else
    echo "format: findings by file; see build/format.log"
    grep 'error:' build/format.log | cut -d: -f1 | sort | uniq -c | sort -rn | head -20
    return 1
  fi
}
tidy() {
  wait "$1"
  local status=$?
  cat build/tidy.log
  return $status
}

tools/tidy.py "$build" > build/tidy.log 2>&1 &  # takes longest
tidy_pid=$!
check layers tools/layers.py
check try tools/try_leaks.py
check floors tools/floors.py
check boards tools/boards.py
linters=(exempt shellcheck flake8 mypy assertions tidy)
tools/node_tools.sh
if [ $? = 2 ]; then count_missing "needs Node.js 26" 2; else linters+=(eslint tsc); fi
for linter in "${linters[@]}"; do check "lint: $linter" tools/lint.sh "$linter"; done
check format format
check tidy tidy $tidy_pid
close_report check
