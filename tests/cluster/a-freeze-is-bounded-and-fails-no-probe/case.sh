# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: restic mkfs.xfs
# The disk hangs while a Pod is frozen for a backup. The Pod fails no probe, and runs again when the limit is reached or the daemon dies. On a
# file system with reflinks, the freeze reads nothing.
. "$TOP/tests/cluster/backups.sh"
own_hosts 6
g++ -shared -fPIC -o "$WORK/h6/stalled_reads.so" "$TOP/tests/cluster/$CASE/stalled_reads.cc"
stall=$WORK/h6/stall
usb=$WORK/h6/usb
stalling() { READS_STALL=$stall LD_PRELOAD=$WORK/h6/stalled_reads.so "$@"; }
mkdir "$usb" "$WORK/h6/xfs"
host 6 mount -t tmpfs usb "$usb"
stalling first_server 6 --backup-repository "$usb"
new_claim data 6
data=$(claim_path data 6)
hook='annotations: {post.hook.backup.velero.io/command: "[\"touch\", \"/host/mnt/resumed\"]"}'
probe='livenessProbe: {exec: {command: ["true"]}, periodSeconds: 1, timeoutSeconds: 4, failureThreshold: 1}'
with_host_programs ledger data "/usr/bin/python3 /srv/ledger.py write /mnt" "$hook" "$probe"
eventually 30 test -e "$data/started"
is_writing() {
  local before
  before=$(head -c 8 "$data/mapped" | od -An -t u8)
  sleep 0.2
  [ "$(head -c 8 "$data/mapped" | od -An -t u8)" != "$before" ]
}
begin_stalled_backup() {
  : > "$stall"
  on 6 backup now data > "$WORK/h6/report" 2>&1 &
  command=$!
  eventually 20 test -s "$stall"
}
holds_one_instant() {  # holds_one_instant CLAIM
  rm -rf "$WORK/h6/out"
  host 6 sh -c "restic --no-cache -q -r $usb/restic-* -p $WORK/h6/data/pki/secrets.key restore latest --path /claims/default/$1 --target $WORK/h6/out"
  python3 "$TOP/tests/cluster/ledger.py" check "$WORK/h6/out/claims/default/$1"
}

k annotate pvc data coracle.io/backup-freeze-limit=5m
begin_stalled_backup
for _ in $(seq 30); do if is_writing; then fail "the Pod writes during the freeze"; fi; done  # This outlasts the probe's time-out.
rm "$stall"
wait $command
holds_one_instant data

begin_stalled_backup
rm "$data/resumed"
kill_daemon 6
eventually 10 is_writing
wait $command && fail "a backup without a daemon has succeeded"
rm "$stall"
stalling start_server 6 --backup-repository "$usb"
eventually 30 test -e "$data/resumed"

eventually 20 k annotate pvc data coracle.io/backup-freeze-limit=1s --overwrite
begin_stalled_backup
eventually 10 is_writing
wait $command && fail "a backup has succeeded after its freeze had ended"
contains "the report" "$(cat "$WORK/h6/report")" "the claim's disk does not respond"
equal "the backups" "$(count_backups data)" 1
equal "the restarts" "$(k get pod -l app=ledger -o 'jsonpath={.items[*].status.containerStatuses[0].restartCount}')" 0
equal "the failed probes" "$(k get events --field-selector reason=Unhealthy -o name)" ""

if ! grep -qw xfs /proc/filesystems && ! modprobe -q xfs; then
  echo "this kernel has no XFS"
  exit
fi
truncate -s 400M "$WORK/h6/xfs.img"
LD_LIBRARY_PATH=$(echo "$TOP"/build/xfsprogs/usr/lib/*-linux-*) mkfs.xfs -q "$WORK/h6/xfs.img"
host 6 mount -o loop "$WORK/h6/xfs.img" "$WORK/h6/xfs"
local_claim cloned 6 "$WORK/h6/xfs"
with_host_programs ledger cloned "/usr/bin/python3 /srv/ledger.py write /mnt"
eventually 30 host 6 test -e "$WORK/h6/xfs/started"
for _ in 1 2; do
  contains "the report" "$(backup now cloned)" "Pods paused for"
  holds_one_instant cloned
done
