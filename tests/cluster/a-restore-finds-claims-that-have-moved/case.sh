# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: tar
# After the backup, one claim moves, one is imported on another node, one is deleted and one is created. The restored cluster finds all data.
. "$TOP/tests/cluster/claims.sh"
own_hosts 6 7 8
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
for n in 7 8; do start_agent $n --join "$(address 6)" --token "$(token_on 6 create)"; done
eventually 20 nodes_ready 6 3
use_server 6
kc create namespace "$NS"
mkdir -p "$WORK/$CASE/in"
cd "$WORK/$CASE" || exit
fill() { echo "$2" > in/note; tar -c -C in . | volume import "$1" - --force --to "h$3"; }  # fill CLAIM TEXT N
for claim in moved imported deleted; do create_claim $claim; fill $claim early 7; done
host 6 "$CORACLE" backup "$PWD/state.backup" --run-dir /run/coracle

volume move moved --to h8
fill imported late 6
create_claim newer
fill newer late 8
orphan=$(volume_of newer)
left=("$(directory_of moved 7)" "$(directory_of imported 7)" "$(directory_of deleted 7)")
kc delete pvc deleted
for directory in "${left[@]}"; do eventually 30 test ! -e "$directory"; done

stop_daemon 6
rm -r "$WORK/h6/data/store"
host 6 "$CORACLE" restore "$PWD/state.backup" --data-dir "$WORK/h6/data" --node-name h6
start_server 6
note_of() { volume export "$1" - | tar -xO ./note; }
eventually_equal 60 "h8 Bound" claim_row moved
eventually_equal 60 "h6 Bound" claim_row imported
eventually_equal 30 early note_of moved
eventually_equal 30 late note_of imported
eventually_equal 30 early note_of deleted
contains "kept data" "$(volume kept | tr -s ' ')" "$orphan $NS newer h8 Orphaned - never"
refuses "no node keeps" volume discard "$(volume_of moved)"
volume recover newer
equal "the newer claim" "$(note_of newer)" late

echo "-- A move ends when the Node of its target is deleted."
slow 8 1mbit
head -c 20M /dev/urandom > "$(directory_of newer 8)/bulk"
volume move newer --to h7 2> move.log &
eventually 30 grep ^Copying move.log
kill_daemon 7
kc delete node h7
! wait $! || fail "a move to a deleted Node succeeded"
contains "the error" "$(tail -n 1 move.log)" "node h7 was deleted"
