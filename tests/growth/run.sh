#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The growth test: no object or request may cost more than its size explains. Usage: run.sh BUILD [OPTIONS of main.py]
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
begin_suite growth 1
stop_server() { crash 1; crash 2; }  # The world calls it at the end.
export CORACLE=${GROWTH_PROGRAM:-$BUILD_DIR/growth-build/coracle}
prepare_for_hosts
python3 -B -u "$TOP/tests/growth/main.py" "${@:2}"
