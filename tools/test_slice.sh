#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# test_slice.sh BUILD SEED: the part of CI that runs the cases which slice.py selects, each alone, by the command of its suite.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. tools/steps.sh
. tools/suite_table.sh
export BUILD=$1
slice=$(tools/slice.py "$2") || exit 1

run_case() { CASES=$2 run_suite_command "$1"; }  # run_case SUITE CASE

begin_steps build/slice-results
while read -r suite name; do
  require_suite "$suite"
  step "$suite" run_case "$suite" "$name"
done <<< "$slice"
close_report slice
