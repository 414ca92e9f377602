# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: tar curl
# GNU tar and `coracle volume` read each other's archives, a bad archive changes nothing, and a move loses no write.
. "$TOP/tests/cluster/claims.sh"
follower=$(one_other_than "$(leader)")
use_server "$follower"
mkdir -p "$WORK/$CASE"/{in/files,in/log,out}
cd "$WORK/$CASE" || exit
claim_tree fill in/files
chown 7:8 in
tar --xattrs --sparse -czf gnu.tgz -C in .

create_claim db
equal "a new claim" "$(claim_row db)" "- Pending"
refuses "is Pending" volume export db -
refuses "name one with --to" volume import db gnu.tgz
refuses "node h9 does not exist" volume import db gnu.tgz --to h9
volume import db gnu.tgz --to h4
equal "an imported claim" "$(claim_row db)" "h4 Bound"
on_h4=$(directory_of db 4)
same_tree in "$on_h4"
on "$follower" volume export db "$PWD/own.tar" -n "$NS"
tar --xattrs --xattrs-include='*' -xpf own.tar -C out
python3 -c 'import os; os.removexattr("out/files/shared/plain", "system.posix_acl_access")' || true  # GNU tar lets it be inherited.
same_tree in out

refuses "use --force" volume import db own.tar
refuses "use --force" volume import db own.tar --to h5
for bytes in 0 100000 -1024 -512; do
  refuses "unexpected end of archive" volume import db - --force < <(head -c $bytes own.tar)
done
refuses "no entries" volume import db - --force < <(tar -c -T /dev/null)
refuses "2 MiB of zeros" volume import db - --force < <(cat own.tar; head -c 3M /dev/zero)
refuses "compression is not supported" volume export db own.tar.gz
refuses "coracle backup now" volume export db s3://site/db
refuses "only the claim's name" volume export pvc/db own.tar
refuses "cannot import" volume import db - --force < <(head -c -4 gnu.tgz)
refuses 'must not contain ".."' volume import db - --force < <(tar -cP -C in ../gnu.tgz)
same_tree in "$on_h4"
touch "$on_h4/replaced"
volume import db - --force < own.tar
same_tree in "$on_h4"
eventually 20 test ! -e "$on_h4.transfer"

# An export that fails half way says why, and leaves the earlier file.
truncate -s 2T "$on_h4/too-large"
cp own.tar earlier.tar
refuses "too-large: a file of more than 1 TiB" volume export db own.tar
cmp own.tar earlier.tar
equal "files of the export" "$(echo own.tar*)" own.tar
rm "$on_h4/too-large"

kc create clusterrole "$NS" --verb='*' --resource=nodes/proxy
kc create clusterrolebinding "$NS" --clusterrole="$NS" --user=monitor
eventually 10 kc --as monitor get --raw /api/v1/nodes/h4/proxy/healthz
refuses "only a cluster administrator" kc --as monitor get --raw "/api/v1/nodes/h4/proxy/volumes/$(volume_of db)/archive"
refuses "immutable" kc patch pv "$(volume_of db)" -p '{"spec": {"local": {"path": "/mnt"}}}'

for n in 4 5 "$follower"; do host "$n" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data"; done
start_counter db
counts_on db 4
kc cordon h5
eventually 10 prints_other_than "" kc get node h5 -o 'jsonpath={.spec.taints}'
refuses "Pod counter-0 cannot run on that node" volume move db --to h5
kc uncordon h5
volume move db --to "h$follower"
counts_on db "$follower"
eventually 20 test ! -e "$on_h4"

as_agent() {  # as_agent N METHOD ACTION: a request to the follower's kubelet port
  python3 -c 'import json, sys; own = json.load(sys.stdin); print(own["certificate"], own["key"], sep="")' \
    < "$WORK/h$1/data/agent.json" > agent.pem
  curl -sSk --noproxy '*' --cert agent.pem -X "$2" "https://$(url_host "$follower"):10250/volumes/$(volume_of db)/$3?phase=Stopping"
}

# The last pass waits for the Pod, whose writes in the meantime arrive too.
hold=$(directory_of db "$follower")/log/hold
touch "$hold"
files=${hold%/log/hold}/files
eventually 60 test -e change-now | claim_tree change "$files" > change.log &
changer=$!
eventually 20 grep ready change.log
volume move db --to h5 2> move.log &
eventually 20 grep "waiting for the claim's Pods to end" move.log
equal "a moving claim" "$(claim_row db)" "h$follower Stopping (move to h5)"
refuses "under way" volume move db --to h4
contains "the target's request" "$(as_agent 5 POST entries)" "waiting for the claim's Pods"
contains "another node's request" "$(as_agent 4 POST entries)" forbidden
contains "a node's export" "$(as_agent 5 GET archive)" forbidden
touch change-now
wait $changer
claim_tree describe "$files" > expected
rm "$hold"
wait $!
counts_on db 5
on_h5=$(directory_of db 5)
claim_tree describe "$on_h5/files" | diff expected -
contains "a request after the move" "$(as_agent 5 POST entries)" forbidden
contains "the warning" "$(kc label pvc db coracle.io/backup=yes 2>&1)" 'only the value "true"'
contains "the warning" "$(kc run typo --image x -l coracle.io/failover=Fast --dry-run=server 2>&1)" 'only the value "fast"'
kc label pvc db coracle.io/backup=true --overwrite
upload_problems() { kc get nodes -o 'jsonpath={.items[*].status.conditions[?(@.reason=="BackupUploadFailed")].message}'; }
eventually_equal 20 "claim $NS/db is labelled for backup, but uploads are off; set etcd-s3 or backup-repository" upload_problems
kc delete statefulset/counter pvc/db "clusterrole/$NS" "clusterrolebinding/$NS"
eventually 20 test ! -e "$on_h5"
eventually_equal 20 '' upload_problems
