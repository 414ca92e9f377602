# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154,SC2016
# boards: qemu-x86_64
# The memory, synced writes and flash writes of a replicated claim on devices 1 and 2.
. "$TOP/tests/replication/lib.sh"
start_boards
k cordon "$(node_name 3)"
APPENDS=500

used_kib() {  # used_kib N: all that the kernel cannot reclaim
  on "$1" 'sleep 10; sync; echo 3 > /proc/sys/vm/drop_caches; echo 1 > /proc/sys/vm/compact_memory; sleep 2; cat /proc/meminfo' |
    awk '/^(MemTotal|Shmem):/ {sum += $2} /^(MemFree|Cached|Buffers):/ {sum -= $2} END {print sum}'
}
hold() {  # hold CLAIM: the only Pod, on device 1
  k delete pods --all --now
  k run holder --image coracle.local/writer:1 --overrides "{\"spec\": {\"nodeSelector\": {\"kubernetes.io/hostname\": \"$(node_name 1)\"},
    \"volumes\": [{\"name\": \"v\", \"persistentVolumeClaim\": {\"claimName\": \"$1\"}}]}}" -- sleep 9999
  k wait --for condition=Ready pod/holder --timeout "${PATIENCE}s"
}
new_claim local 128Mi local-path
hold local
before=("$(used_kib 1)" "$(used_kib 2)")
new_claim data 128Mi
hold data
await is_protected
on 1 "cd /run/coracle/replicas/*/mount/data && record_writer records -$APPENDS"
echo "memory of the claim: $(($(used_kib 1) - before[0])) KiB on the primary, $(($(used_kib 2) - before[1])) KiB on the secondary" >> ../report.txt

for n in 1 2; do
  on $n "set -e; fallocate -l $((129 << 20)) /var/lib/hand.img; losetup /dev/loop5 /var/lib/hand.img
    drbdmeta --force 9 v08 /dev/loop5 internal create-md; drbdsetup-84 new-resource hand; drbdsetup-84 new-minor hand 9 0
    drbdsetup-84 attach 9 /dev/loop5 /dev/loop5 internal
    drbdsetup-84 connect hand ipv4:$(address_of $n):7700 ipv4:$(address_of $((3 - n))):7700 --protocol=C"
done
await on 1 'grep -q " 9: cs:Connected" /proc/drbd'
on 1 'set -e; drbdsetup-84 new-current-uuid 9 --clear-bitmap; drbdsetup-84 primary 9
  /usr/bin/mke2fs -q -t ext4 -b 4096 -E nodiscard,lazy_itable_init=0 /dev/drbd9; mount /dev/drbd9 /mnt'

declare -A directory=([local]='/var/lib/coracle/storage/pvc-*' [replicated]='/run/coracle/replicas/*/mount/data' [hand]=/mnt)
written_kib() { on "$1" "sync; awk '{print int(\$7 / 2)}' /sys/block/vda/stat"; }
for round in 0 1 2 3 4 5; do
  for name in local replicated hand; do
    before=("$(written_kib 1)" "$(written_kib 2)")
    seconds=$(on 1 "cd ${directory[$name]} && record_writer records -$APPENDS")
    [ $round = 0 ] || echo "$seconds $(($(written_kib 1) - before[0])) $(($(written_kib 2) - before[1]))" >> "$name.txt"
  done
done
median() { cut -d ' ' -f "$2" "$1.txt" | sort -n | sed -n 3p; }  # median NAME COLUMN
for name in local replicated hand; do
  echo "$name $(median $name 1) $(median $name 2) $(median $name 3) $(median hand 1)" | awk -v n=$APPENDS \
    '{printf "%s: %.0f synced appends/s, %.2f times DRBD by hand; KiB written for each: %.1f on device 1, %.1f on device 2\n", $1, n / $2, $5 / $2, $3 / n, $4 / n}'
done >> ../report.txt
