# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: tar mke2fs
# Import names and keeps what it replaces, and respects disruption budgets. A deleted claim is recovered from a laptop.
. "$TOP/tests/cluster/claims.sh"
use_server 1
mkdir -p "$WORK/$CASE"/{first/log,root/data/log}
cd "$WORK/$CASE" || exit
echo first > first/note
echo second > root/data/note
chown 7:8 first
chmod 750 first
tar -cf first.tar -C first .
host 4 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h4/data"
create_claim db
volume import db first.tar --to h4
note() { cat "$(directory_of db 4)/note"; }
kept_rows() { volume kept | awk 'NR > 1 {print $3, $4, $5}'; }
eventually 20 grep '"claim":"db"' "$WORK/h4/data/claims/$(volume_of db)"

echo "-- Files that are no tar archive are named."
python3 -m zipfile -c first.zip first
refuses "zip file" volume import db first.zip --force
refuses "s3://BUCKET/FOLDER" volume import db - --force < <(printf 'CoracleS\1\0\0\0'; head -c 2000 /dev/urandom)
refuses "s3://BUCKET/FOLDER" volume import db https://192.0.2.1/backups/db.backup --force
for format in gnu posix; do
  touch -d @-86400 first/note
  tar --format $format --listed-incremental $format.list -cf full.tar -C first .
  touch -d @9000000000 first/log
  tar --format $format --listed-incremental $format.list -cf later.tar -C first .
  refuses "incremental archive lacks" volume import db later.tar --force
  volume import db full.tar --force
  equal "the time of a file" "$(stat -c %Y "$(directory_of db 4)/note")" -86400
  volume discard "$(volume kept | awk 'NR > 1 {print $1}')"
done
equal "kept data" "$(kept_rows)" ""

echo "-- A budget holds a move and refuses an import."
start_counter db
counts_on db 4
kc create poddisruptionbudget counter --selector app=counter --min-available 1
eventually_equal 20 1 kc get pdb counter -o 'jsonpath={.status.currentHealthy}'
uid=$(kc get pod counter-0 -o 'jsonpath={.metadata.uid}')
volume move db --to h5 2> move.log &
eventually 30 grep "^Copying: the disruption budget counter" move.log
contains "the list" "$(claim_row db)" "Copying (move to h5; the disruption budget counter"
volume move db --to h4
! wait $! || fail "a cancelled move succeeded"
refuses "the disruption budget counter" volume import db first.tar --force
equal "the Pod" "$(kc get pod counter-0 -o 'jsonpath={.metadata.uid}')" "$uid"
host 5 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h5/data"
volume move db --to h5 --force
counts_on db 5
volume move db --to h4 2> move.log &
eventually 30 grep "^Copying: the disruption budget counter" move.log
kc patch pdb counter -p '{"spec": {"minAvailable": 0}}'
wait $!
counts_on db 4
kc patch pdb counter -p '{"spec": {"minAvailable": 1}}'

echo "-- An archive of the mount path replaces the claim's files, which come back."
tar -cf mount-path.tar -C root data
refuses "use --force to replace 2 files" volume import db mount-path.tar
contains "the notice" "$(volume import db mount-path.tar --force --disable-eviction 2>&1)" "This replaces 2 files"
equal "the imported file" "$(note)" second
equal "kept data" "$(kept_rows)" "db h4 Replaced"
kc delete pdb/counter statefulset/counter --cascade=foreground
refuses "use --force" volume recover db
volume recover db --force
equal "the recovered file" "$(note)" first

echo "-- An archive without a root leaves the owner of the claim's directory."
contains "the warning" "$(tar -c -C first log | volume import db - --force 2>&1)" "in the folder log"
equal "the directory" "$(stat -c '%u:%g %a' "$(directory_of db 4)")" "7:8 750"
volume recover db --force

echo "-- A deleted claim is created again."
old=$(directory_of db 4)
kc delete pvc db
eventually 30 test ! -e "$old"
contains "kept data" "$(kept_rows)" "db h4 Deleted"
volume recover db
equal "the recovered file" "$(note)" first
equal "the claim" "$(claim_row db)" "h4 Bound"
kc delete pvc db

echo "-- A replica whose volume the cluster does not know is listed, recovered and discarded."
mkdir -p "$WORK/h4/data/replicas/pvc-unknown"
mke2fs -q -t ext4 -d root "$WORK/h4/data/replicas/pvc-unknown/7.img" 16M
contains "kept data" "$(volume kept | grep pvc-unknown)" Orphaned
create_claim found
volume recover found pvc-unknown
equal "the recovered file" "$(cat "$(directory_of found 4)/note")" second
volume discard pvc-unknown
equal "replicas" "$(ls "$WORK/h4/data/replicas")" ""
