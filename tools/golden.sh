#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make golden [ROOM=x]`: runs the unit tests that compare with tests/golden, with CORACLE_REWRITE=1 set by make.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
GTEST_FILTER='*olden*' ALLOW_NO_TESTS=1 ROOM=${2:-} tools/unit.sh "$1"
status=$?
git --no-pager diff --stat -- tests/golden
exit $status
