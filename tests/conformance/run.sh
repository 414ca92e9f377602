#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Replays upstream's conformance tests against a server with real containers: run.sh BUILD [PART OF A NAME...]
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
BUILD_DIR=$(cd "$TOP" && cd "$1" && pwd)
. "$TOP/tests/lib/world.sh"
. "$TOP/tests/kubectl/lib.sh"
if [ -z "${CORACLE_INSIDE:-}" ]; then
  require_root conformance "$(TOP=$TOP python3 -B "$TOP/tests/conformance/run.py" --count "${@:2}")"
  enter_world "$0" "$@"
fi
shift
export TOP BUILD_DIR
enter_world test-conformance

"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
# Nobody looks up names beyond DNS and /etc/hosts, which the static library can do alone, whatever ld fears.
g++ -std=c++20 -Os -static -s -o "$WORK/serve" "$TOP/tests/conformance/serve.cc" -lresolv 2> "$WORK/serve.log" || { cat "$WORK/serve.log"; exit 1; }
python3 "$TOP/tests/conformance/images.py" "$WORK/demo.tar" "$WORK/serve" "$WORK/images.tar"
start_server
"$CORACLE" image load "$WORK/images.tar" --data-dir "$WORK/data" --run-dir "$WORK/run" > "$WORK/image.log"
status=0
python3 -B "$TOP/tests/conformance/run.py" "$@" || status=$?
server_alive || { echo "FAILED: the server died"; tail -n 30 "$WORK/server.log"; status=1; }
if sanitizer_reports "$WORK/server.log"; then status=1; fi
exit $status
