#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# End to end with real kubectl, real TLS, real containers, real nftables. Usage: run.sh BUILD [CASE...]
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
select_cases kubectl "$TOP/tests/kubectl" "${@:2}"
prepare_suite() { "$TOP/tools/image_tools.sh" || echo "the image tools are missing" >&2; }
begin_suite kubectl

echo "clients: ${KUBECTLS[*]##*/}"
"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
start_server
"$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/data" --run-dir "$WORK/run" > "$WORK/image.log"

recover_from_failure() {
  check_server_survived
  server_alive || start_server
}
run_cases
check_server_survived
stop_server
fail_on_sanitizer_reports "$WORK/server.log"
