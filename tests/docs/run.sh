#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs the commands of the manual as they are written, and checks its references. Usage: run.sh BUILD [CASE...]
# docs/contributing.md describes the notation of the pages.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
BUILD_DIR=$(cd "$TOP" && cd "$1" && pwd)
. "$TOP/tests/lib/world.sh"
. "$TOP/tests/kubectl/lib.sh"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/docs/devices.sh"
select_cases docs "$TOP/tests/docs" "${@:2}"
if [ -z "${CORACLE_INSIDE:-}" ]; then
  require_root docs ${#CASES[@]}
  ! cases_need helm || "$TOP/tools/clients.sh"
  ! cases_need prometheus || "$TOP/tools/prometheus.sh" || echo "Prometheus is missing" >&2
  ! cases_need traefik || "$TOP/tools/traefik.sh" || echo "Traefik is missing" >&2
  enter_world "$0" "$@"
fi
PATH=$TOP/build/prometheus/usr/bin:$TOP/build/traefik/bin:$PATH
HELM=${HELM:-$(command -v "$TOP/build/clients/helm" helm | head -n 1 || true)}
export TOP BUILD_DIR PYTHONDONTWRITEBYTECODE=1
enter_world test-docs
stop_server() { :; }  # Each case switches its own devices off.
cd "$TOP"
prepare_devices

# shellcheck source=/dev/null
run_case() { . "$TOP/tests/docs/$CASE/case.sh"; }
after_failure() { tail -n 90 "$WORK/$CASE.log"; }
run_cases
fail_on_sanitizer_reports "$WORK"/h*/log
