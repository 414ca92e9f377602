# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The disk for scheduled backups fills up. The server says so, keeps the earlier backups whole, leaves no partial file and
# goes on serving. Backups continue when there is room again.
own_hosts 6
backups=$WORK/h6/backups
mkdir "$backups"
host 6 mount -t tmpfs -o size=4m tmpfs "$backups"
start_server 6 --backup-interval 1s --backup-retention 2 --backup-dir "$backups"
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
files() { host 6 ls "$backups" | grep -v filler; }
status_has() { on 6 status | grep "scheduled backup: $1"; }
eventually 20 grep -q 'scheduled backup written.*h6-000002-' "$WORK/h6/log"

# A backup that is under way frees the room of the oldest one, so the disk is filled until an attempt has failed.
fill_until_failure() {
  host 6 sh -c "cat /dev/zero >> '$backups/filler'" || true
  status_has "FAILED: .*free space, or remove old backups"
}
eventually 20 fill_until_failure
kept=$(files)
equal "backups that are kept" "$(grep -c '\.backup$' <<< "$kept") of $(wc -l <<< "$kept")" "2 of 2"
refuses "no space left" host 6 "$CORACLE" backup "$backups/manual.backup" --run-dir /run/coracle
ks 6 create configmap while-full
failures() { grep -c 'scheduled backup failed' "$WORK/h6/log"; }
seen=$(failures)
tried_again() { [ "$(failures)" -gt "$seen" ]; }
eventually 20 tried_again
equal "files after more attempts" "$(files)" "$kept"
for file in $kept; do
  contains "$file" "$(host 6 "$CORACLE" backup verify "$backups/$file" --data-dir "$WORK/h6/data")" "decrypts it"
done

host 6 rm "$backups/filler"
eventually 20 status_has wrote

# After a restart, the status still names the last backup.
stop_daemon 6
start_server 6 --backup-interval 1d --backup-dir "$backups"
eventually 20 status_has "wrote $backups/$(files | grep '\.backup$' | tail -n 1)"
is_up_to_date() { on 6 status | grep -x "server: h6, up to date"; }
eventually 20 is_up_to_date

# A key file that decays while the server runs goes into the backup, and `verify` finds it there.
: > "$WORK/h6/data/pki/ca.key"
host 6 "$CORACLE" backup "$WORK/h6/state.backup" --run-dir /run/coracle
refuses "ca.key is damaged" host 6 "$CORACLE" backup verify "$WORK/h6/state.backup" --data-dir "$WORK/h6/data"
