# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed curl openssl tar
# The folder of a bucket is downloaded, and carried to a blank device that cannot reach the bucket. The cluster and a claim return from that
# directory, which is left as it was. A single object of it is refused with the way to do it.
. "$TOP/tests/cluster/s3.sh"
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7 9
start_s3
first_server 6 --etcd-s3 --etcd-s3-bucket site --etcd-s3-folder plant "${S3_OPTIONS[@]}"
k create secret generic marker --from-literal a=kept
new_claim settings 6
echo years > "$(claim_path settings 6)/history"
k label pvc settings coracle.io/backup=true
backup now
state=$(backups_of | tail -n 1)
crash 6
stick=$WORK/h7/stick
for object in $(s3_keys plant/); do s3 GET "/$object" --create-dirs -o "$stick/${object#plant/}"; done
crash 9
checksums() { find "$stick" -type f -exec sha256sum {} + | sort; }
before=$(checksums)

offline() { host 7 "$CORACLE" "$@" --secrets-key "$WORK/h6/data/pki/secrets.key" --data-dir "$WORK/h7/data"; }
contains "the list" "$(offline backup list "$stick")" default/settings
snapshot=$(echo "$stick"/restic-*/snapshots/"$state"*)
for place in "$stick" "$stick"/restic-* "$snapshot"; do
  contains "the verification of $place" "$(offline backup verify "$place")" "$snapshot is intact"
done
cp "$snapshot" "$WORK/h7/state.backup"
refuses "download that whole folder" offline backup verify "$WORK/h7/state.backup"
refuses "download that whole folder" offline restore "$WORK/h7/state.backup"

offline restore "$stick" --node-name h7 --force
start_server 7
export KUBECONFIG=$WORK/h7/kubeconfig
eventually_equal 20 True node_condition 7 Ready
equal "the Secret" "$(k get secret marker -o 'jsonpath={.data.a}' | base64 -d)" kept
on 7 backup restore settings "$stick" --to h7 --force
equal "the claim's file" "$(cat "$(claim_path settings 7)/history")" years
equal "the downloaded files" "$(checksums)" "$before"
