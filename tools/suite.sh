#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make suite`: builds what one suite of tests/suites.txt needs, and runs it. Usage: suite.sh BUILD SUITE
# The suite reads CASES and its other variables from the environment. Unlike test_all.sh, this keeps no results.
set -euo pipefail
cd "$(dirname "$0")/.."
. tools/suite_table.sh
require_suite "${2:-}"
export BUILD=${1%/} STATE=$PWD/build/suite/$2
unset MAKEFLAGS NAME
rm -rf "$STATE"
mkdir -p "$STATE"
has_flag "$2" standalone || ninja -C "$BUILD" coracle coracle-shim
run_suite_command "$2"
