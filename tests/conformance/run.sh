#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Replays upstream's conformance tests against a server with real containers: run.sh BUILD [PART OF A NAME...]
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
begin_suite conformance "$(python3 "$TOP/tests/conformance/run.py" --count "${@:2}")"

"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
# Nobody looks up names beyond DNS and /etc/hosts, which the static library can do alone, whatever ld fears.
g++ -std=c++23 -Os -static -s -o "$WORK/serve" "$TOP/tests/conformance/serve.cc" -lresolv 2> "$WORK/serve.log" || { cat "$WORK/serve.log"; exit 1; }
python3 "$TOP/tests/conformance/images.py" "$WORK/demo.tar" "$WORK/serve" "$WORK/images.tar"
start_server
"$CORACLE" image load "$WORK/images.tar" --data-dir "$WORK/data" --run-dir "$WORK/run" > "$WORK/image.log"
run_part "$WORK/replays.log" python3 "$TOP/tests/conformance/run.py" "${@:2}"
check_server_survived
fail_on_sanitizer_reports "$WORK/server.log"
close_report conformance
