# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed curl openssl
# A server uploads encrypted backups by k3s's options. A blank device finds the newest, and leaves the lost cluster's alone.
. "$TOP/tests/cluster/s3.sh"
own_hosts 6 7 9
start_s3
start_server 6 --etcd-s3 --etcd-s3-bucket site --etcd-s3-folder plant/a "${S3_OPTIONS[@]}" --backup-interval 1s --backup-retention 2
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
head -c 700000 /dev/urandom > "$WORK/h6/bulk"
for name in first-marker second-marker; do ks 6 create secret generic $name --from-file "$WORK/h6/bulk"; done
# They sort first, so all backups are on the second page.
s3 PUT '/plant/a/state/0-foreign-[1-210]' -d ''
await_uploads plant/a/state/ 3
eventually_equal 20 2 s3_count plant/a/state/
status=$(on 6 status)
contains "the status" "$status" "backup in S3: s3://site/plant/a/state/0000"
lacks "the status and the log" "$status $(cat "$WORK/h6/log")" "$S3_SECRET"
contains "the metrics" "$(ks 6 get --raw /metrics)" 'coracle_backup_upload_last_success_timestamp_seconds{content="state"}'
crash 6

key=$WORK/h6/data/pki/secrets.key
refuses "give the cluster's secrets.key" restore_on 7 s3://site/plant/a
refuses "there is no backup in s3://site/plant/state/" restore_on 7 s3://site/plant --secrets-key "$key"
refuses NoSuchBucket restore_on 7 s3://other/plant/a --secrets-key "$key"
verify() { host 7 "$CORACLE" backup verify s3://site/plant/a/ --secrets-key "$key" "${S3_OPTIONS[@]}" "$@"; }
refuses SignatureDoesNotMatch verify --etcd-s3-secret-key wrong
refuses "TLS handshake" verify --etcd-s3-endpoint-ca "$WORK/h6/data/pki/ca.crt"
lost=$(s3_backups plant/a/state/)
newest=$(s3_newest plant/a/state/)
contains "the verification" "$(verify --etcd-s3-timeout 2m)" "s3://site/$newest is intact"

part=/${newest/state/parts/state}/0
s3 GET "$part" -o "$WORK/h7/part"
lacks "an object" "$(tr -cd a-z/ < "$WORK/h7/part")" /registry/
head -c 500000 "$WORK/h7/part" > "$WORK/h7/truncated"
s3 PUT "$part" -T "$WORK/h7/truncated"
refuses "is damaged" restore_on 7 "s3://site/$newest" --secrets-key "$key"
equal "what a failed restore leaves" "$(ls "$WORK/h7/data")" ""
s3 PUT "$part" -T "$WORK/h7/part"

contains "the restore" "$(restore_on 7 s3://site/plant/a --secrets-key "$key" --force)" "downloading s3://site/$newest"
start_server 7
eventually 20 is_ready 7
ks 7 get secret second-marker -o 'jsonpath={.data.bulk}' | base64 -d | cmp - "$WORK/h6/bulk"
await_uploads plant/a/state/ 3
contains "the backups" "$(s3_backups plant/a/state/)" "$lost"
equal "foreign objects" "$(s3_keys plant/a/state/0-foreign | wc -l)" 210
