#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The part of bench/run.sh that compares this build with the last release. Clusters of both run side by side and take turns for
# each row, because the speed of a shared machine drifts within a minute.
# Usage: bench/release.sh BUILD [three-servers|pods|lease]...; alone it prints its table. BENCH_ROUNDS: turns for each row.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
RELEASED=$("$TOP/tools/released.sh")
ROUNDS=${BENCH_ROUNDS:-3}
export RELEASED
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
if [ -z "${CORACLE_INSIDE:-}" ]; then enter_world "$0" "$@"; fi
enter_world bench-release
OWN_RESULTS=$WORK/lines.jsonl
RESULTS=${RESULTS:-$OWN_RESULTS} SCALE=${SCALE:-${BENCH_SCALE:-100}}
. "$TOP/tests/bench/measure.sh"
ip link del lan0
BUILDS="current released"
SIZE=1  # servers in each cluster

select_build() {  # select_build current|released
  if [ "$1" = current ]; then CORACLE=$BUILD_DIR/coracle FIRST=1; else CORACLE=$RELEASED FIRST=4; fi
  PEER=$1. SERVERS=$(seq "$FIRST" $((FIRST + SIZE - 1))) KUBECONFIG=$WORK/h$FIRST/kubeconfig
}
for_each_build() { for build in $BUILDS; do select_build "$build"; "$@"; done; }

start_cluster() {
  local n
  for n in $SERVERS; do boot "$n"; done
  start_server "$FIRST"
  eventually 10 is_ready "$FIRST"
  for n in $(other_than "$FIRST"); do start_server "$n" --join "$(address "$FIRST")" --token "$(token_on "$FIRST" create --role server)"; done
  settle
  eventually 20 nodes_ready "$FIRST" "$SIZE"
  ks "$FIRST" create namespace bench > /dev/null
}
remove_cluster() {
  local n
  for n in $SERVERS; do
    crash "$n"
    if mountpoint -q "$WORK/h$n/data"; then umount -l "$WORK/h$n/data"; fi
    rm -rf "${WORK:?}/h$n"
  done
}
stop_server() { :; }  # called by the world; the hosts end with its namespaces

measure_on() {  # measure_on leader|follower NAME WORKLOAD...
  local n
  n=$(leader)
  [ "$1" = leader ] || n=$(one_other_than "$n")
  aim "$n" 6443 coracle
  measure "${@:2}"
}
compare() {  # the arguments of measure_on
  for _ in $(seq "$ROUNDS"); do
    for_each_build measure_on "$@"
    BUILDS="${BUILDS#* } ${BUILDS% *}"
  done
}

create_read_object() { ks "$FIRST" -n bench create configmap read --from-literal=content="$(printf '%01000d' 0)" > /dev/null; }
bench_three_servers() {
  local clients
  SIZE=3
  for_each_build start_cluster
  compare leader write.ha.c1 create-configmaps 1 "$(scaled 1000)" --bytes 1024
  compare leader write.ha.c16 create-configmaps 16 "$(scaled 2000)" --bytes 1024
  compare leader write.ha.c64 create-configmaps 64 "$(scaled 4000)" --bytes 1024
  compare leader write.ha.c256 create-configmaps 256 "$(scaled 4000)" --bytes 1024
  for_each_build create_read_object
  for clients in $CLIENTS; do
    compare leader "read.ha.c$clients" get "$clients" "$(scaled $((clients == 1 ? 5000 : 20000)))" --path /api/v1/namespaces/bench/configmaps/read
  done
  compare follower write.follower.c1 create-configmaps 1 "$(scaled 1000)" --bytes 1024
  compare follower write.follower.c64 create-configmaps 64 "$(scaled 4000)" --bytes 1024
}

# A server that stops moves all of its log into the database.
note_stored_bytes() {  # note_stored_bytes PODS
  stop_daemon "$FIRST"
  note "${PEER}pods.stored" $(($(cat "$WORK/h$FIRST"/data/store/state*.db | wc -c) / $1)) B
}
bench_pods() {
  SIZE=1
  for_each_build start_cluster
  compare leader pods.create.c1 create-pods 1 "$(scaled 1000)"
  compare leader pods.create.c64 create-pods 64 "$(scaled 3200)"
  for_each_build note_stored_bytes $((ROUNDS * ($(scaled 1000) + $(scaled 3200))))
}

# As client-go's leader election does it, with a pause of 2 s after each renewal.
renew_lease() {  # renew_lease TIMES
  for _ in $(seq "$1"); do
    ks "$FIRST" patch lease operator -p "{\"spec\":{\"renewTime\":\"$(date -u +%FT%T.%6NZ)\"}}" > /dev/null
    sleep 2
  done
}
note_lease_bytes() {
  local before began
  own_disk "$WORK/h$FIRST/data" 512  # a smaller one gets blocks of 1 KiB
  start_cluster
  ks "$FIRST" create -f - > /dev/null <<< '{"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "operator"},
    "spec": {"holderIdentity": "operator-0", "leaseDurationSeconds": 15}}'
  renew_lease 25  # what the start left in memory is written after a minute
  sync -f "$WORK/h$FIRST/data"
  before=$(sectors) began=$(now_ms)
  renew_lease 20
  note "${PEER}lease.flash" $((($(sectors) - before) * 512 * 86400 / ($(now_ms) - began) / 1000)) MB
}
bench_lease() {
  SIZE=1
  for_each_build note_lease_bytes
}

make_switch
parts=${*:2}
for part in ${parts:-three-servers pods lease}; do
  "bench_${part//-/_}"
  for_each_build remove_cluster
done
if [ "$RESULTS" = "$OWN_RESULTS" ]; then
  "$TOP/tests/bench/report.py" "$RESULTS" "$WORK" --runs "$ROUNDS" --scale "$SCALE"
  sed -n '/^Beside the last release/,$p' "$WORK/report.md"
fi
