#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Images end to end: three servers and an agent pull from Debian's docker-registry, and run what skopeo, umoci and buildah
# have built. Usage: run.sh BUILD [CASE...]
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
[ "$(id -u)" != 0 ] || "$TOP/tools/image_tools.sh"  # without root every case is skipped
SUITE=images AGENTS=4 exec "$TOP/tests/cluster/run.sh" "$@"
