# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2016
# boards: qemu-x86_64
. "$TOP/tests/replication/lib.sh"
start_boards
start_writer
writers() { cut -d ' ' -f 2 acknowledged | sort -u | wc -l; }

echo "== a Pod cannot reach the port, even while DRBD listens"
board cut "$secondary"
talk_to "$third"
await_writes
await on "$primary" 'netstat -ltn | grep -q :7788'
knock="for i in 1 2 3 4; do nc -w 2 $(address_of "$primary") 7788 < /dev/null 2>&1; done | grep -c 'timed out'"
await k exec data-0 -- true
equal "connections of a Pod that were dropped" "$(k exec data-0 -- sh -c "$knock")" 4
equal "and those of a third node" "$(on "$third" "$knock")" 4
await prints Degraded replication
metrics=$(k get --raw "/api/v1/nodes/$(node_name "$primary")/proxy/metrics")
for name in in_sync suspended; do contains "the metrics" "$(grep "^coracle_replica_$name" <<< "$metrics")" '"data"} 0'; done

echo "== an outdated replica is not promoted"
board cut "$primary"
power_on "$secondary"
await prints Unavailable replication
await prints Secondary role_of "$secondary"
sleep 10
equal "its role, and the writers so far" "$(role_of "$secondary") $(writers)" 'Secondary 1'
returned=$secondary
repair
received=$(on "$returned" "sed -n 's/.* nr:\([0-9]*\) .*/\1/p' /proc/drbd")
[ "$received" -lt 16384 ] || fail "the returning node received $received KiB of 32 MiB"
check_records

echo "== a restart of the daemon, and growth"
k label pod data-0 coracle.io/failover-  # An emulated restart can take longer than the Pod would wait.
await prints '' k get nodes -o 'jsonpath={.items[*].metadata.annotations.coracle\.io/fast-heartbeat}'
before=$(writers)
on "$primary" 'kill -9 $(cat /run/coracle/coracle.pid)'
await new_claim data 64Mi
await prints 64Mi k get pvc data -o 'jsonpath={.status.capacity.storage}'
await k exec data-0 -- sh -c 'fallocate -l 40000000 /data/large && rm /data/large'
equal "writers" "$(writers)" "$before"
k label pod data-0 coracle.io/failover=fast

echo "== the primary is cut off, and returns"
await is_protected
partition "$primary" "$secondary" "$third"
await prints Primary role_of "$secondary"
await_writes
repair
check_records

echo "== a shutdown"
talk_to "$third"
board off "$primary"
await_writes
lacks "the data partition" "$(dumpe2fs -h "$(data_partition "$primary")")" needs_recovery
repair

echo "== the second replica moves to the third node"
move="coracle volume move data --to $(node_name "$third")"
former=$secondary
refuses "gives up the replica on node $(node_name "$former")" on "$primary" "$move"
on "$primary" "$move --force"
await prints '' on "$former" 'ls /var/lib/coracle/replicas'
await is_protected
equal "the node without a replica" "$third" "$former"
talk_to "$third"

echo "== the primary dies, and its Node is deleted"
board cut "$primary"
cut_at=$SECONDS
await_writes
failover=$((SECONDS - cut_at))
await k delete node "$(node_name "$primary")"
await prints InSync replication
k cordon "$(node_name "$secondary")"
k delete pod data-0
await prints Primary role_of "$third"
await_writes
check_records

echo "== an archive may fill a claim"
new_claim full 16Mi
head -c 11000000 /dev/zero > rows
import_rows() { tar -c rows | "$CORACLE" volume import full - --to "$(node_name "$third")" --force --kubeconfig "$KUBECONFIG"; }
import_rows
refuses "grow it" import_rows

echo "== the claims are deleted"
k delete statefulset/data pvc/data pvc/full
await prints '' k get pv -o name
volume() { "$CORACLE" volume "$@" --kubeconfig "$KUBECONFIG"; }
kept_replicas() { volume kept | awk '$5 == "Deleted" {print $4 "/" $1}'; }
equal "the replicas that are kept" "$(kept_replicas | wc -l)" 4

echo "== a deleted claim comes back"
volume recover data
await prints InSync replication
volume export data - | tar -xO --wildcards '*records' > records
equal "acknowledged records that are missing" "$(comm -23 <(sort acknowledged) <(sort records) | head -n 3)" ''
k delete pvc/data
await prints '' k get pv -o name
for id in $(kept_replicas); do volume discard "$id"; done
for n in "$secondary" "$third"; do equal "what is left on device $n" "$(on "$n" 'ls /var/lib/coracle/replicas; losetup -a; grep cs: /proc/drbd; true')" ''; done
echo "summary: $(wc -l < acknowledged) records; writes went on $failover s after a power cut; a resync received $received KiB"
