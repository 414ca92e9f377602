# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed curl openssl tar
# An agent's claim is uploaded through an outage, in constant memory. Both devices are lost, and a blank one gets the cluster and the claim.
# CLAIM_MIB sets the size.
. "$TOP/tests/cluster/s3.sh"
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
directory() { echo "$WORK/h$2/data/storage/$(k get pvc "$1" -o 'jsonpath={.spec.volumeName}')"; }  # directory CLAIM N
original=$(directory db 7)
mib=${CLAIM_MIB:-64}
head -c "${mib}M" /dev/urandom > "$original/rows"
rm -r "$(directory lost 7)"
eventually 20 s3_has_number a/state/ 1
peak_kib() { host 6 sed -n 's/^VmHWM:\s*\([0-9]*\) kB/\1/p' "/proc/$(daemon_pid 6)/status"; }
before=$(peak_kib)

slow 9 8mbit
k label pvc db lost coracle.io/backup=true
first_upload() { s3_keys a/parts/claims/default/db/ | cut -d/ -f6 | sed -n 1p | grep .; }
eventually 20 first_upload
begun=$(first_upload)
cut_off 9 6
sleep 130  # longer than a node waits for an ordinary reader
mend 9
eventually "$mib" s3_has_number a/claims/default/db/ 1
equal "backups of claims" "$(s3_backups a/claims/)" "a/claims/default/db/$begun"
growth=$(($(peak_kib) - before))
echo "the peak memory grew by $growth KiB"
[ "$growth" -lt 8192 ] || fail "the memory grows with the claim"
eventually 20 upload_problem_has 6 "^claim default/lost: "
k delete pvc lost
eventually 20 upload_problem_has 6 "the problem is gone"

# An upload ends when its node goes silent.
head -c 32M /dev/urandom > "$(directory unlabelled 7)/rows"
slow 7 4mbit
k label pvc unlabelled coracle.io/backup=true
has_parts() { s3_keys a/parts/claims/default/unlabelled/ | grep .; }
eventually 20 has_parts
cut_off 7 6
eventually 70 upload_problem_has 6 "unlabelled: cannot read it from its node: h7 is not ready"
k label pvc unlabelled coracle.io/backup-

# Without its node, a claim keeps its last backup.
mend 7
crash 7
stop_daemon 6
start_server 6 --cluster-backup-interval 2s
await_uploads a/state/ 2
eventually 20 upload_problem_has 6 "^claim default/db: cannot read it from its node"
crash 6

key=$WORK/h6/data/pki/secrets.key
refuses "volume import" restore_on 8 "s3://site/a/claims/default/db/$begun" --secrets-key "$key"
restore_on 8 s3://site/a --secrets-key "$key" --force
start_server 8
export KUBECONFIG=$WORK/h8/kubeconfig
eventually_equal 20 True node_condition 8 Ready
refuses "there is no backup" on 8 volume import unlabelled s3://site/a --to h8 --force "${S3_OPTIONS[@]}"
on 8 volume import db s3://site/a --to h8 --force "${S3_OPTIONS[@]}"
diff -r "$original" "$(directory db 8)"
eventually "$mib" s3_has_number a/claims/default/db/ 2
refuses "$begun" on 8 volume import db s3://site/a --force "${S3_OPTIONS[@]}"
