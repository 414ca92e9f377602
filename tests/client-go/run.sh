#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# run.sh BUILD: runs the checks of the Go program against a server of its own.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
BUILD_DIR=$(cd "$TOP" && cd "$1" && pwd)
. "$TOP/tests/lib/world.sh"
. "$TOP/tests/kubectl/lib.sh"
if [ -z "${CORACLE_INSIDE:-}" ]; then
  require_root client-go 1
  GO_CLIENT=$("$TOP/tests/client-go/build.sh")
  export GO_CLIENT
  enter_world "$0" "$@"
fi
export TOP BUILD_DIR
enter_world test-client-go
start_server
k create namespace examples > /dev/null
if "$GO_CLIENT" check "$TOP/tests/beside/examples.yaml"; then count_passed 1; else count_failed 1; fi
close_report client-go
