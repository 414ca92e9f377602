# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: tar mkfs.ext4 fsfreeze
# A move outlasts its command, a power cut on either node in each long phase, and a full or hung disk. An import replaces a dead node.
. "$TOP/tests/cluster/claims.sh"
use_server 1
mkdir -p "$WORK/$CASE"/in/{files,log}
cd "$WORK/$CASE" || exit
claim_tree fill in/files
head -c 20M /dev/urandom > in/files/bulk
tar --xattrs --sparse -cf in.tar -C in .
for n in 4 5; do host "$n" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data"; done
create_claim db
volume import db in.tar --to h4
start_counter db
counts_on db 4
path=([4]="$(directory_of db 4)" [5]="$(directory_of db 5)")

power_on() { boot "$1"; start_agent "$1"; eventually 60 kc get --raw "/api/v1/nodes/h$1/proxy/healthz"; }
begin_move() {  # begin_move TO PHASE: the command is killed
  "$CORACLE" volume move db --to "h$1" -n "$NS" --kubeconfig "$WORK/$CASE.kubeconfig" 2> move.log &
  eventually 30 grep "^$2" move.log
  kill -9 $!
  rm move.log
}
has_begun_copying() { test -s "${path[$1]}".transfer/*/files/bulk; }
arrives_on() {
  eventually_equal 60 "h$1 Bound" claim_row db
  counts_on db "$1"
  same_tree in/files "${path[$1]}/files"
  eventually 20 test ! -e "${path[$1]}.transfer" -a ! -e "${path[9 - $1]}"
}

from=4 to=5
for victim in from to; do
  slow $from 2mbit
  begin_move $to Copying
  eventually 30 has_begun_copying $to
  crash ${!victim}
  power_on ${!victim}
  mend $from
  arrives_on $to

  touch "${path[to]}/log/hold"
  begin_move $from "Stopping: .*waiting for the claim's Pods"
  crash ${!victim}
  rm "${path[to]}/log/hold"
  power_on ${!victim}
  arrives_on $from
done

echo "-- A cancelled move leaves nothing."
slow 4 2mbit
begin_move 5 Copying
eventually 30 has_begun_copying 5
volume move db --to h4
mend 4
eventually 60 test ! -e "${path[5]}.transfer"

echo "-- An import whose command is killed changes nothing."
mkfifo pipe
"$CORACLE" volume import db pipe --force -n "$NS" --kubeconfig "$WORK/$CASE.kubeconfig" &
exec 8> pipe
head -c 2M in.tar >&8
kill -9 $!
exec 8>&-
eventually 30 eval 'claim_row db | grep "^h4 Bound .*the command was interrupted"'
eventually 20 test ! -e "${path[4]}.transfer"

echo "-- The target's disk hangs, and is too small."
uid=$(kc get pod counter-0 -o 'jsonpath={.metadata.uid}')
storage=$WORK/h5/data/storage
truncate -s 16M small.img
mkfs.ext4 -q small.img
host 5 mount -o loop "$PWD/small.img" "$storage"
trap 'host 5 fsfreeze -u "$storage" 2> /dev/null || true' EXIT
host 5 fsfreeze -f "$storage"
begin_move 5 Copying
kc get --raw /api/v1/nodes/h5/proxy/healthz
volume export db backup.tar
host 5 fsfreeze -u "$storage"
trap - EXIT
eventually 30 eval 'claim_row db | grep "^h4 Bound .*no space left"'
eventually 20 host 5 test ! -e "${path[5]}.transfer"
host 5 umount "$storage"
equal "the Pod" "$(kc get pod counter-0 -o 'jsonpath={.metadata.uid}')" "$uid"

echo "-- The target dies while the claim is locked."
touch "${path[4]}/log/hold"
begin_move 5 "Stopping: .*waiting for the claim's Pods"
crash 5
rm "${path[4]}/log/hold"
counts_on db 4
power_on 5
arrives_on 5

echo "-- The claim's node dies during an export, and returns after an import."
slow 5 2mbit
volume export db - > cut.tar &
eventually 20 test -s cut.tar
kill_daemon 5
mend 5
! wait $! || fail "a truncated export succeeded"
crash 5
refuses "use --force" volume import db backup.tar --to h4
: > "$ACKED"
volume import db backup.tar --to h4 --force
power_on 5
counts_on db 4
reports_old_copy() { kc get events -A --field-selector reason=OldCopyKept | grep "node h5 keeps"; }
eventually 60 reports_old_copy
volume move db --to h5
arrives_on 5
same_tree in/files "$storage/.coracle/kept-$(volume kept | awk '$4 == "h5" && $5 == "OldCopy" {print $1}')/files"

echo "-- The node was reflashed."
crash 5
rm -r "$storage" "$WORK/h5/data/claims"
: > "$ACKED"
power_on 5
volume import db backup.tar
arrives_on 5
kc delete statefulset/counter pvc/db
