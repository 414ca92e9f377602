# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: restic
# A power cut leaves a bucket as it was after some upload or deletion. So restic checks it after each one, while backups are written, expire,
# and are pruned and repacked.
. "$TOP/tests/cluster/backups.sh"
own_hosts 6
bucket=$WORK/h6/bucket
cat > "$WORK/h6/check" << END
#!/bin/sh
echo "\$*" >> "$WORK/h6/changes"
for config in restic-*/config; do
  [ ! -e "\$config" ] || restic -q --no-cache --no-lock -r "\${config%/*}" -p "$WORK/h6/data/pki/secrets.key" check > "$WORK/h6/report" 2>&1 ||
    { echo "after \$*:"; cat "$WORK/h6/report"; } >> "$WORK/h6/refusals"
done
END
: > "$WORK/h6/refusals"
start_directory_s3 6 "$bucket" sh "$WORK/h6/check"
first_server 6 "${DIRECTORY_S3_OPTIONS[@]}" --etcd-s3-retention 1 --backup-keep-daily 0 --backup-keep-weekly 0
new_claim data 6
data=$(claim_path data 6)

# The small files outlive the large one, with which they share a pack.
for turn in 1 2 3 4; do
  head -c 20000 /dev/urandom > "$data/small-$turn"
  head -c 1200000 /dev/urandom > "$data/large"
  backup now data
done
equal "what restic refused" "$(cat "$WORK/h6/refusals")" ""
for change in 'PUT.*/snapshots/' 'DELETE.*/snapshots/' 'DELETE.*/index/' 'DELETE.*/data/'; do grep -c "^$change" "$WORK/h6/changes"; done
stored=$(find "$bucket" -type f -printf '%s\n' | awk '{sum += $1} END {print sum}')
[ "$stored" -lt 2000000 ] || fail "the bucket holds $stored bytes for a claim of 1.3 MB"
restic_in "$bucket"/restic-* "$WORK/h6/data/pki/secrets.key" dump latest --path /claims/default/data /claims/default/data/small-1 | cmp - "$data/small-1"
restic_in "$bucket"/restic-* "$WORK/h6/data/pki/secrets.key" check --read-data

# The check can fail.
rm "$(find "$bucket" -size +500k | head -n 1)"
(cd "$bucket" && sh "$WORK/h6/check" "a loss")
contains "what restic refused" "$(cat "$WORK/h6/refusals")" "does not exist"
