#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# run.sh BUILD: runs the checks of the Go program against a server of its own.
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
export GO_CLIENT
prepare_suite() { GO_CLIENT=$("$TOP/tests/client-go/build.sh"); }
begin_suite client-go 1
start_server
k create namespace examples > /dev/null
if "$GO_CLIENT" check "$TOP/tests/beside/examples.yaml"; then count_passed 1; else count_failed 1; fi
check_server_survived
close_report client-go
