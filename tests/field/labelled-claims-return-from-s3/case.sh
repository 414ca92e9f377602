# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed curl openssl tar
# An agent's claim is uploaded through an outage, in constant memory. Both devices are lost, and a blank one gets the cluster and the claim.
# CLAIM_MIB sets the size.
. "$TOP/tests/cluster/s3.sh"
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7 8 9
start_s3
start_server 6 --etcd-s3 --etcd-s3-bucket site --etcd-s3-folder a "${S3_OPTIONS[@]}"
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
start_agent 7 --join "$(address 6)" --token "$(token_on 6 create --role agent)"
eventually 20 nodes_ready 6 2
for claim in db lost unlabelled; do
  k create -f - <<< "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $claim},
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
  tar -c -C "$WORK/h9" s3.json | on 6 volume import $claim - --to h7
done
original=$(claim_path db 7)
mib=${CLAIM_MIB:-64}
head -c "${mib}M" /dev/urandom > "$original/rows"
rm -r "$(claim_path lost 7)"
eventually_equal 20 1 count_backups
peak_kib() { host 6 sed -n 's/^VmHWM:\s*\([0-9]*\) kB/\1/p' "/proc/$(daemon_pid 6)/status"; }
before=$(peak_kib)

slow_uploads 8mbit
begin_upload() {  # begin_upload CLAIM...
  local known
  known=$(s3_packs a)
  k label pvc "$@" coracle.io/backup=true
  eventually 20 prints_other_than "$known" s3_packs a
}
begin_upload db lost
cut_off 9 6
sleep 130  # longer than a node waits for an ordinary reader
mend_uploads
eventually_equal "$mib" 2 s3_count a
first=$(backups_of db)
equal "backups of claims" "$(backup list | awk '$3 ~ "/" {print $1, $3}')" "$first default/db"
lacks "the log" "$(cat "$WORK/h6/log")" "claim default/db: "  # The first attempt has outlasted the outage.
url=s3://site/$(s3_snapshots a | grep "/$first")
growth=$(($(peak_kib) - before))
echo "the peak memory grew by $growth KiB"
[ "$growth" -lt 8192 ] || fail "the memory grows with the claim"
eventually 20 upload_problem_has 6 "^claim default/lost: "
k delete pvc lost
eventually 20 upload_problem_has 6 "the problem is gone"

# An upload ends when its node goes silent.
head -c 32M /dev/urandom > "$(claim_path unlabelled 7)/rows"
slow 7 4mbit
begin_upload unlabelled
cut_off 7 6
eventually 70 upload_problem_has 6 "unlabelled: cannot read it from its node: h7 is not ready"
k label pvc unlabelled coracle.io/backup-

# Without its node, a claim keeps its last backup.
mend 7
crash 7
stop_daemon 6
start_server 6 --cluster-backup-interval 2s
await_uploads a 2
eventually 20 upload_problem_has 6 "^claim default/db: cannot read it from its node"
crash 6

key=$WORK/h6/data/pki/secrets.key
refuses "coracle backup restore" restore_on 8 "$url" --secrets-key "$key"
restore_on 8 s3://site/a --secrets-key "$key" --force
start_server 8
export KUBECONFIG=$WORK/h8/kubeconfig
eventually_equal 20 True node_condition 8 Ready
refuses "there is no backup" on 8 volume import unlabelled s3://site/a --to h8 --force "${S3_OPTIONS[@]}"
on 8 volume import db s3://site/a --to h8 --force "${S3_OPTIONS[@]}"
diff -r "$original" "$(claim_path db 8)"
eventually "$mib" prints_other_than "$first" backups_of db
refuses "$first" on 8 volume import db s3://site/a --force "${S3_OPTIONS[@]}"
