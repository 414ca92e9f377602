#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs the commands of the manual as they are written, and checks its references. Usage: run.sh BUILD [CASE...]
# tests/README.md describes the notation of the pages.
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/docs/devices.sh"
select_cases docs "$TOP/tests/docs" "${@:2}"
begin_suite docs
stop_server() { :; }  # Each case switches its own devices off.
cd "$TOP"
prepare_devices

# shellcheck source=/dev/null
run_case() { . "$TOP/tests/docs/$CASE/case.sh"; }
after_failure() { tail -n 90 "$WORK/$CASE.log"; }
run_cases
fail_on_sanitizer_reports "$WORK"/h*/log
