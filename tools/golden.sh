#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# golden.sh BUILD [MODULE]: rewrites the files in tests/golden after an intended change. Review the diff.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
ninja -C "$1" ${2:+"$2_test"} || exit
CORACLE_REWRITE=1 GTEST_FILTER='*olden*' ALLOW_NO_TESTS=1 ROOM=${2:-} tools/unit.sh "$1"
status=$?
git --no-pager diff --stat -- tests/golden
exit $status
