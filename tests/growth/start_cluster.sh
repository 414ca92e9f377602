#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Replaces the growth test's server (h1) and agent (h2) by new ones, each under a memory cap.
# With --keep-data they only lose power, and start again.
set -euo pipefail
. "$TOP/tests/kubectl/lib.sh"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"

capped() { CORACLE_COUNTERS=$WORK/h$3/counters with_memory_cap $(($1 << 20)) "${@:2}"; }  # capped MIB START_FUNCTION N OPTIONS...

for n in 1 2; do
  [ ! -d "$WORK/h$n" ] || crash $n
  rm -f "$WORK/h$n/counters"
  [ "${1:-}" = --keep-data ] || rm -rf "$WORK/h$n"
  # Like an init system. Without it, a Pod whose exec probe could not start is never removed (docs/troubleshooting.md).
  REAP_ORPHANS=1 boot $n
done
export KUBECONFIG=$WORK/h1/kubeconfig
devices=(--device test=/dev/zero --device test=/dev/full)
capped "${SERVER_MIB:-64}" start_server 1 "${devices[@]}"
eventually 60 is_ready 1
if [ "${1:-}" = --keep-data ]; then
  capped 64 start_agent 2 "${devices[@]}"
  eventually 20 test -s "$WORK/h2/counters"
  exit
fi
capped 64 start_agent 2 --join "$(address 1)" --token "$(new_token agent)" "${devices[@]}"
eventually 20 nodes_ready 1 2
for n in 1 2; do
  host $n "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle
done
