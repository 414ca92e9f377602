#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Replaces the growth test's server (h1) and agent (h2) by new ones, each in the memory cgroup that cluster.py has made for it.
# Usage: start_cluster.sh CGROUP_OF_SERVER CGROUP_OF_AGENT
set -euo pipefail
. "$TOP/tests/kubectl/lib.sh"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"

capped() {  # capped CGROUP START_FUNCTION N OPTIONS...
  printf '#!/bin/sh\necho 0 > "%s/cgroup.procs" && CORACLE_COUNTERS="%s" exec "%s" "$@"\n' "$1" "$WORK/h$3/counters" "$CORACLE" \
    > "$WORK/h$3/capped"
  chmod +x "$WORK/h$3/capped"
  CORACLE=$WORK/h$3/capped "${@:2}"
}

for n in 1 2; do
  [ ! -d "$WORK/h$n" ] || crash $n
  rm -rf "$WORK/h$n"
  boot $n
done
export KUBECONFIG=$WORK/h1/kubeconfig
devices=(--device test=/dev/zero --device test=/dev/full)
capped "$1" start_server 1 "${devices[@]}"
eventually 20 is_ready 1
capped "$2" start_agent 2 --join "$(address 1)" --token "$(new_token agent)" "${devices[@]}"
eventually 20 nodes_ready 1 2
for n in 1 2; do
  host $n "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle
done
