#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Pods in Debian's containerd: the cases of this folder, and those of tests/kubectl that pod_cases.txt names.
# Usage: run.sh BUILD [CASE...]
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
BUILD_DIR=$(cd "$TOP" && cd "$1" && pwd)
. "$TOP/tests/lib/world.sh"
. "$TOP/tests/kubectl/lib.sh"
select_cases cri "$TOP/tests/cri" "${@:2}"
[ $# != 1 ] || mapfile -t -O ${#CASES[@]} CASES < <(grep -v '^#' "$TOP/tests/cri/pod_cases.txt")
if [ -z "${CORACLE_INSIDE:-}" ]; then
  require_root cri ${#CASES[@]}
  "$TOP/tools/clients.sh"
  "$TOP/tools/image_tools.sh" peers cni
  enter_world "$0" "$@"
fi
export TOP BUILD_DIR
enter_world "test-${WORK_NAME:-cri}"
. "$TOP/tests/images/registry.sh"
. "$TOP/tests/cri/containerd.sh"
export CORACLE_CONTAINER_RUNTIME_ENDPOINT=unix://$CONTAINERD_SOCKET

CASES_FOLDER=$WORK/cases
mkdir "$CASES_FOLDER"
ln -s "$TOP"/tests/{cri,kubectl}/*/ "$CASES_FOLDER" 2> /dev/null || true  # both may have a __pycache__
configure_containerd
start_containerd
import_test_images > "$WORK/image.log"
start_server

run_case() {
  cd -P "$CASES_FOLDER/$CASE"
  k create namespace "$NS" > /dev/null
  . ./case.sh
  k delete namespace "$NS" --wait=false > /dev/null
}
after_failure() {
  { k -n "$NS" get pods -o wide || true; k -n "$NS" get events || true; tail -n 25 "$WORK/$CASE.log"; } 2>&1 | tail -n 60
  k delete namespace "$NS" --wait=false > /dev/null 2>&1 || true
}
run_cases
if ! server_alive; then echo "FAILED: the server died"; tail -n 30 "$WORK/server.log" | sed 's/^/    /'; count_failed; fi
"$CORACLE" stop --now --data-dir "$WORK/data" --run-dir "$WORK/run" --pid-file "$WORK/coracle.pid" --cgroup-parent "$CGROUP_PARENT" > /dev/null
fail_on_sanitizer_reports "$WORK/server.log"
