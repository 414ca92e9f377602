# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2016
# boards: qemu-x86_64
. "$TOP/tests/replication/lib.sh"
JOIN_AS=agent start_boards
k cordon "$(node_name 1)"
start_writer

echo "== the secondary's disk hangs"
on "$secondary" 'fsfreeze --freeze /var/lib'
await prints Degraded replication
await_writes
on "$secondary" 'fsfreeze --unfreeze /var/lib'
await is_protected

echo "== the primary's daemon dies for good, and its Pod does not"
on "$primary" 'coracle supervisor stop'
await prints Primary role_of "$secondary"
await_writes
on "$primary" 'coracle supervisor start > /dev/null 2>&1; true'
repair
check_records

echo "== a shutdown ends although writes are suspended"
partition "$primary" "$secondary" "$third"
await on "$primary" 'grep -q " s--" /proc/drbd'
on "$primary" 'coracle stop'
board off "$primary"
repair
check_records

echo "== without a server, suspended writes are given up, and the Pod stays"
k label pod data-0 coracle.io/failover-
pod=$(k get pod data-0 -o 'jsonpath={.metadata.uid}')
for daemon in keeps-running restarts; do
  board cut 1
  partition "$primary" "$secondary"
  await on "$primary" 'grep -q " s--" /proc/drbd'
  [ $daemon != restarts ] || on "$primary" 'kill -9 $(cat /run/coracle/coracle.pid)'
  on "$primary" sync
  repair
  await_writes
  check_records
done
equal "the Pod" "$(k get pod data-0 -o 'jsonpath={.metadata.uid}')" "$pod"

echo "== export and import, without a Pod"
k scale statefulset data --replicas 0
await prints Secondary role_of "$primary"
check_replicas_are_equal
"$CORACLE" volume export data data.tar --kubeconfig "$KUBECONFIG"
equal "the first record of the export" "$(tar -xOf data.tar --wildcards '*records' | sed -n 1p)" "$(head -n 1 acknowledged)"
refuses "the claim has data" "$CORACLE" volume import data data.tar --kubeconfig "$KUBECONFIG"
"$CORACLE" volume import data data.tar --kubeconfig "$KUBECONFIG" --force
k scale statefulset data --replicas 1
await is_protected
check_records

echo "== the outdated replica is chosen by hand"
board cut "$secondary"
await_writes
board cut "$primary"
power_on "$secondary"
wait_until_healthy "$secondary"
await prints Unavailable replication
refuses "gives up all writes" on 1 "coracle volume move data --to $(node_name "$secondary")"
await on 1 "coracle volume move data --to $(node_name "$secondary") --force"
await_writes
former=$primary
repair
await read_records
equal "the records from before" "$(comm -23 <(sort expected) <(sort records))" ''
equal "files with the writes that were given up" "$(on "$former" 'for mark in /var/lib/coracle/replicas/*/*.ahead; do ls ${mark%.*}.img; done | wc -l')" 1
