#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Pods in Debian's containerd: the cases of this folder, and those of tests/kubectl that pod_cases.txt names.
# Usage: run.sh BUILD [CASE...]
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
select_cases cri "$TOP/tests/cri" "${@:2}"
[ $# != 1 ] || mapfile -t -O ${#CASES[@]} CASES < <(grep -v '^#' "$TOP/tests/cri/pod_cases.txt")
prepare_suite() { "$TOP/tools/image_tools.sh" peers cni; }
begin_suite cri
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

run_cases
check_server_survived
"$CORACLE" stop --now --data-dir "$WORK/data" --run-dir "$WORK/run" --pid-file "$WORK/coracle.pid" --cgroup-parent "$CGROUP_PARENT" > /dev/null
fail_on_sanitizer_reports "$WORK/server.log"
