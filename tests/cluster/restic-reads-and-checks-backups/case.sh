# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed restic curl openssl tar
# The real restic checks a repository on a real S3 server, and restores files of every kind as they were. So does Coracle, also after restic has
# pruned. Small changes cost little traffic, and the key from before a rotation opens no later backup.
. "$TOP/tests/cluster/s3.sh"
. "$TOP/tests/cluster/backups.sh"
claim_tree() { python3 "$TOP/tests/cluster/claim_tree.py" "$@"; }
own_hosts 6 7 9
start_s3
first_server 6 --etcd-s3 --etcd-s3-bucket site --etcd-s3-folder a "${S3_OPTIONS[@]}" --etcd-s3-retention 2 --backup-keep-daily 0 --backup-keep-weekly 0
add_agent 7 6
key=$WORK/h6/data/pki/secrets.key
cd "$WORK/h6" || exit

new_claim odd 7
odd=$(claim_path odd 7)
claim_tree fill "$odd"
truncate -s 300M "$odd/sparse"  # restic writes its holes out
printf 'quoted' > "$odd/a\\b\"c é"
claim_tree describe "$odd" > expected
first=$(backup_id odd)
repository=$(s3_repository a)
restic_in "$repository" "$key" check --read-data
restic_in "$repository" "$key" restore "$first" --target by-restic
python3 -c 'import os; os.removexattr("by-restic/claims/default/odd/shared/plain", "system.posix_acl_access")' 2> /dev/null || true
claim_tree describe-without-holes "$odd" | diff - <(claim_tree describe-without-holes by-restic/claims/default/odd)
rm -r by-restic
new_claim copy 6
backup restore copy "$first"
claim_tree describe "$(claim_path copy 6)" | diff expected -
refuses "use --force" backup restore odd
refuses "has no backup 00000000" backup restore odd 00000000
refuses "cluster state" backup restore odd "$(backups_of | tail -n 1)"
refuses "there is no backup of claim default/copy" backup restore copy --force
lacks "the agent's files" "$(cat "$WORK"/h7/data/{agent.json,memory} "$WORK/h7/log" | tr -d '\0')" "$S3_SECRET"
if grep -rqF "$(cat "$key")" "$WORK/h7/data" --exclude-dir storage; then fail "the agent has the repository's key"; fi

# A database of 100 MB with an index gets 1 % more rows.
new_claim db 7
add_rows() {
  python3 - "$(claim_path db 7)/db" "$1" << 'END'
import random, sqlite3, sys
db = sqlite3.connect(sys.argv[1])
db.execute("CREATE TABLE IF NOT EXISTS readings(time INTEGER, sensor TEXT, value REAL, note TEXT)")
db.execute("CREATE INDEX IF NOT EXISTS by_sensor ON readings(sensor, time)")
start = db.execute("SELECT count(*) FROM readings").fetchone()[0]
rows = ((1_800_000_000 + i, f"sensor-{i % 20}", random.gauss(20, 5), "in range, " * 14) for i in range(start, start + int(sys.argv[2])))
db.executemany("INSERT INTO readings VALUES (?, ?, ?, ?)", rows)
db.commit()
END
}
uplink_bytes() { awk '$1 == "p9:" {print $2 + $10}' /proc/net/dev; }
costs_at_most() {  # costs_at_most WHAT BYTES: a backup of that claim, with all headers of both directions
  local before
  before=$(uplink_bytes)
  backup now db
  echo "$1: $(($(uplink_bytes) - before)) bytes"
  [ $(($(uplink_bytes) - before)) -le "$2" ] || fail "$1 costs more than $2 bytes"
}
add_rows 500000
[ "$(stat -c %s "$(claim_path db 7)/db")" -ge 100000000 ] || fail "the database is too small"
costs_at_most "the first backup" 40000000
for _ in 1 2 3; do
  add_rows 5000
  costs_at_most "1 % more rows" 3000000
done
backup now db
backup now db  # These two have pruned.
costs_at_most "an unchanged claim" 50000
equal "the backups that are kept" "$(count_backups db)" 2

# restic's own backups and its pruning do no harm, and suffer none.
restic_in "$repository" "$key" backup expected
restic_in "$repository" "$key" prune --max-unused 0
add_rows 1000
for _ in 1 2 3; do backup now db; done
restic_in "$repository" "$key" check --read-data
restic_in "$repository" "$key" dump latest --host "$(hostname)" expected | cmp - expected
backup restore copy "$(backups_of db | tail -n 1)" --force
cmp "$(claim_path db 7)/db" "$(claim_path copy 6)/db"
contains "the verification" "$(backup verify latest)" "of claim default/odd decrypted"

cp "$key" old.key
on 6 secrets rotate
has_new_key() { ! cmp -s "$key" old.key; }
eventually 20 has_new_key
echo later > "$odd/later"
later=$(backup_id odd)
newer=$(s3_repository a | grep -vxF "$repository")
restic_in "$newer" "$key" dump "$later" /claims/default/odd/later | grep -x later
refuses "wrong password" restic_in "$newer" old.key snapshots
refuses "needs a newer secrets.key" host 6 "$CORACLE" backup verify s3://site/a --secrets-key "$PWD/old.key" "${S3_OPTIONS[@]}"
contains "the backup of the former key" "$(backup verify "$first")" "is intact"
for each in "$repository old.key" "$newer $key"; do restic_in "${each% *}" "${each#* }" check; done
