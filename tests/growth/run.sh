#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The growth test: no object or request may cost more than its size explains. Usage: run.sh BUILD [OPTIONS of main.py]
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
BUILD_DIR=$(cd "$TOP" && cd "$1" && pwd)
. "$TOP/tests/lib/world.sh"
. "$TOP/tests/kubectl/lib.sh"
. "$TOP/tests/cluster/hosts.sh"
if [ -z "${CORACLE_INSIDE:-}" ]; then
  require_root growth 1
  "$TOP/tools/clients.sh"
  enter_world "$0" "$@"
fi
export TOP BUILD_DIR
enter_world "test-${WORK_NAME:-growth}"
ip link del lan0
stop_server() { crash 1; crash 2; }  # The world calls it at the end.
export CORACLE=${GROWTH_PROGRAM:-$BUILD_DIR/growth-build/coracle}
"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
make_switch
python3 -B -u "$TOP/tests/growth/main.py" "${@:2}"
