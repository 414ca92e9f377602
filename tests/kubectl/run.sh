#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# End to end with real kubectl, real TLS, real containers, real nftables. Usage: run.sh BUILD [CASE...]
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
BUILD_DIR=$(cd "$TOP" && cd "$1" && pwd)
. "$TOP/tests/lib/world.sh"
. "$TOP/tests/kubectl/lib.sh"
select_cases kubectl "$TOP/tests/kubectl" "${@:2}"
if [ -z "${CORACLE_INSIDE:-}" ]; then
  require_root kubectl ${#CASES[@]}
  "$TOP/tools/clients.sh"  # no network in there
  "$TOP/tools/image_tools.sh" || echo "the image tools are missing" >&2
  ! cases_need promtool || "$TOP/tools/prometheus.sh" || echo "Prometheus is missing" >&2
  CLIENT_NODE=$("$TOP/tools/client_node.sh")
  export CLIENT_NODE
  enter_world "$0" "$@"
fi
PATH=$TOP/build/prometheus/usr/bin:$TOP/build/image-tools/bin:$PATH  # the machine may have other versions
HELM=${HELM:-$(command -v "$TOP/build/clients/helm" helm | head -n 1 || true)}
export TOP BUILD_DIR HELM
enter_world "test-${WORK_NAME:-kubectl}"

echo "clients: ${KUBECTLS[*]##*/}"
"$TOP/tools/demo_image.sh" "$WORK/demo.tar"
start_server
"$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/data" --run-dir "$WORK/run" > "$WORK/image.log"

run_case() {
  cd "$TOP/tests/kubectl/$CASE"
  k create namespace "$NS" > /dev/null
  . ./case.sh
  k delete namespace "$NS" --wait=false > /dev/null
}
after_failure() {
  { k -n "$NS" get pods -o wide || true; k -n "$NS" get events || true; tail -n 25 "$WORK/$CASE.log"; } 2>&1 | tail -n 60
  k delete namespace "$NS" --wait=false > /dev/null 2>&1 || true  # the others are to be judged by themselves
}
run_cases
if ! server_alive; then echo "FAILED: the server died"; tail -n 30 "$WORK/server.log" | sed 's/^/    /'; count_failed; fi
stop_server
fail_on_sanitizer_reports "$WORK/server.log"
