#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Repairs of a site with only a kubeconfig, and the status page in Chromium. Usage: run.sh BUILD [CASE...]
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
select_cases laptop "$TOP/tests/laptop" "${@:2}"
if cases_need chromium; then
  command -v chromium > /dev/null || "$TOP/tools/deps.sh" --only chromium fonts-dejavu-core
  "$TOP/tools/node_tools.sh"
fi
SUITE=laptop AGENTS=4 exec "$TOP/tests/cluster/run.sh" "$@"
