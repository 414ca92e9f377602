# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck disable=SC2016
# needs: restic tar
# An agent's Pod writes two claims without a pause, also through mmap. Their backups and exports hold one instant, or they fail and say why.
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7
usb=$WORK/h6/usb
mkdir "$usb"
first_server 6 --backup-repository "$usb" --backup-rate-limit 16M
add_agent 7 6
eventually 20 backup_problem_has "$usb is not on a mounted disk"
equal "what was written below the mount point" "$(ls "$usb")" ""
host 6 mount -t tmpfs usb "$usb"

for claim in data log; do new_claim $claim 7; done
hooks='annotations: {pre.hook.backup.velero.io/command: "[\"sh\", \"-c\", \"echo pre >> /host/mnt/hooks; . /host/mnt/pre\"]",
  pre.hook.backup.velero.io/timeout: 3s, post.hook.backup.velero.io/command: "[\"sh\", \"-c\", \"echo post >> /host/mnt/hooks\"]"}'
data=$(claim_path data 7)
: > "$data/pre"
with_host_programs ledger "data log" "/usr/bin/python3 /srv/ledger.py write /mnt /media" "$hooks"
eventually 30 test -e "$data/started"
k label pvc data log coracle.io/backup=true
hooks_end_with() { [ "$(tail -n 2 "$data/hooks" | xargs)" = "$1" ]; }
in_usb() { host 6 env RESTIC_PASSWORD="$(cat "$WORK/h6/data/pki/secrets.key")" restic --no-cache -q -r "$(host 6 sh -c "echo $usb/restic-*")" "$@"; }

for _ in 1 2 3; do
  contains "the report" "$(backup now data)" "Pods paused for"
  rm -rf "$WORK/h6/out"
  for claim in data log; do in_usb restore latest --path /claims/default/$claim --target "$WORK/h6/out"; done
  python3 "$TOP/tests/cluster/ledger.py" check "$WORK"/h6/out/claims/default/{data,log}
  equal "the last hook before the instant" "$(tail -n 1 "$WORK/h6/out/claims/default/data/hooks")" pre
  hooks_end_with "pre post"
done
mkdir "$WORK/h6/exported"
"$CORACLE" volume export data - --kubeconfig "$KUBECONFIG" | { sleep 1; tar -x -C "$WORK/h6/exported"; }
python3 "$TOP/tests/cluster/ledger.py" check "$WORK/h6/exported"

# A hook that fails or hangs fails the backup, and the post hook still runs.
before=$(backups_of data)
echo 'echo cannot flush; exit 1' > "$data/pre"
refuses "the pre hook of Pod ledger-" backup now data
eventually 20 backup_problem_has "failed: cannot flush"
echo 'sleep 60' > "$data/pre"
refuses "timed out" backup now data
hooks_end_with "pre post"
equal "the backups after failures" "$(backups_of data)" "$before"
k annotate pod -l app=ledger pre.hook.backup.velero.io/on-error=Continue
echo 'exit 1' > "$data/pre"
eventually 20 backup now data

