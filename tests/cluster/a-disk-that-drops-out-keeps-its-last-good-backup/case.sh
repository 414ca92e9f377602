# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A labelled claim is a whole disk, which is then no longer mounted. The empty backups that follow raise a warning, and neither push out
# the last one with data nor get restored in its place.
. "$TOP/tests/cluster/backups.sh"
own_hosts 6
cd "$WORK/h6" || exit
mkdir repository disk
for each in repository disk; do host 6 mount -t tmpfs $each "$PWD/$each"; done
head -c 100k /dev/urandom > photo
host 6 cp "$PWD/photo" "$PWD/disk"
first_server 6 --backup-repository "$PWD/repository" --backup-keep-last 2 --backup-keep-daily 0 --backup-keep-weekly 0
local_claim photos 6 "$PWD/disk"
k label pvc photos coracle.io/backup=true
good=$(backup_id photos)
lacks "the status" "$(on 6 status)" WARNING

host 6 umount "$PWD/disk"
contains "the report" "$(backup now photos 2>&1)" "check that the claim's disk is mounted"
k annotate pvc photos coracle.io/backup-schedule=1s
has_four_empty_ones() { [ "$(grep -c 'backup uploaded.*claims/default/photos' log)" -ge $((before + 4)) ]; }
before=$(grep -c 'backup uploaded.*claims/default/photos' log)
eventually 30 has_four_empty_ones
k annotate pvc photos coracle.io/backup-schedule-
eventually_equal 20 3 count_backups photos
equal "the oldest backup" "$(backups_of photos | sed -n 1p)" "$good"
contains "its note" "$(backup list photos | grep "^$good")" "later ones are much smaller"
eventually_equal 20 True node_condition 6 BackupWarning
backup_warning_has "claim default/photos is not from the mounted disk of $good"
contains "the status" "$(on 6 status)" "WARNING: the backup"
has_event() { k get events --field-selector reason=BackupShrank,involvedObject.name=photos -o name | grep .; }
eventually 20 has_event

# New data in the mount point change nothing, and the backup is not restored there.
host 6 cp "$PWD/photo" "$PWD/disk/new-photo"
for _ in 1 2; do contains "the report" "$(backup now photos 2>&1)" "mounted disk of $good"; done
refuses "none is mounted at $PWD/disk" backup restore photos "$good" --force

# A new disk gets the data back, and the next backup ends the warning.
host 6 mount -t tmpfs new-disk "$PWD/disk"
refuses "or the earlier one, $good" backup restore photos --force
backup restore photos "$good" --force
host 6 cmp "$PWD/photo" "$PWD/disk/photo"
backup now photos
eventually_equal 20 False node_condition 6 BackupWarning

# A claim that does not fit leaves no data behind on the repository's disk, and one that holds the repository is refused.
host 6 mount -o remount,size=8M "$PWD/repository"
host 6 sh -c "head -c 12M /dev/urandom > '$PWD/disk/film'"
refuses "no space left on the disk of $PWD/repository" backup now photos
used=$(host 6 du -sk "$PWD/repository" | cut -f1)
[ "$used" -lt 2000 ] || fail "the repository takes $used KiB after a failed backup"
host 6 rm "$PWD/disk/film"
ln -s repository link
local_claim usb 6 "$PWD/link"
refuses "the repository is inside its volume" backup now usb
refuses "the repository is inside its volume" backup restore usb "$(backups_of photos | tail -n 1)" --force

# A claim that comes back without its label is named.
k delete pvc,pv photos
local_claim photos 6 "$PWD/disk"
contains "the report" "$(backup now 2>&1)" "claim default/photos was created again"
k label pvc photos coracle.io/backup=false
lacks "the report" "$(backup now 2>&1)" "was created again"
