#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Part of `make check`: shellcheck and flake8 on scripts, and clang-tidy on C++ tests, for every file that is not listed in
# tools/lint_exempt.txt. That list names the files that are older than this check, and never grows.
set -euo pipefail
cd "$(dirname "$0")/.."
status=0

checked() { git ls-files -co --exclude-standard "$@" | grep -vxFf tools/lint_exempt.txt || true; }

# Cases are sourced by their runners, which define the variables that they use and read those that they set.
checked '*.sh' | xargs -r shellcheck --external-sources --exclude=SC1091,SC2153,SC2034 || status=1
checked '*.py' | xargs -r /usr/bin/flake8 --max-line-length 140 || status=1
checked 'tests/*.cc' | xargs -r -P 2 -I FILE clang-tidy-14 --quiet --checks=-clang-analyzer-*,-readability-function-size \
  --header-filter='tests/unit/node/image/' FILE -- -std=c++20 -fno-exceptions -fno-rtti -DCORACLE_VERSION='"0"' -Isrc -I. \
  2> build/lint.log || status=1
echo "lint: $(checked '*.sh' '*.py' 'tests/*.cc' | wc -l) files, $([ $status = 0 ] && echo no || echo some) findings"
exit $status
