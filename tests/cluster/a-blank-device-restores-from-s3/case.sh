# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed curl openssl
# A server uploads encrypted backups by k3s's options. A blank device finds the newest, and leaves the lost cluster's alone.
# The restore of an earlier backup revives nothing that was revoked since.
. "$TOP/tests/cluster/s3.sh"
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7 8 9
start_s3
options=(--etcd-s3 --etcd-s3-bucket site --etcd-s3-folder plant/a "${S3_OPTIONS[@]}" --backup-keep-daily 0 --backup-keep-weekly 0)
start_server 6 "${options[@]}" --backup-interval 1s --backup-retention 2
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
head -c 700000 /dev/urandom > "$WORK/h6/bulk"
for name in first-marker second-marker; do ks 6 create secret generic $name --from-file "$WORK/h6/bulk"; done
await_uploads plant/a 1
repository=$(s3_repository plant/a)
repository=${repository#*/site/}
# They sort first, so all backups are on the second page.
s3 PUT "/$repository/snapshots/0-foreign-[1-210]" -d ''
await_uploads plant/a 3
eventually_equal 20 2 s3_count plant/a
status=$(on 6 status)
contains "the status" "$status" "backup in S3: s3://site/$repository"
lacks "the status and the log" "$status $(cat "$WORK/h6/log")" "$S3_SECRET"
contains "the metrics" "$(ks 6 get --raw /metrics)" 'coracle_backup_upload_last_success_timestamp_seconds{content="state"}'

# The Secret with the former options goes when they change.
option_secrets() { k -n kube-system get secrets -o name | grep /coracle-s3-; }
former=$(option_secrets)
stop_daemon 6
start_server 6 "${options[@]}" --backup-interval 1h --backup-retention 10
has_only_a_new_secret() { [ "$(option_secrets | wc -l)" = 1 ] && prints_other_than "$former" option_secrets; }
eventually 20 has_only_a_new_secret

# A revocation is uploaded without waiting for the interval.
for user in staying leaving; do on 6 kubeconfig --user $user --group system:masters > "$WORK/h6/$user"; done
valid=$(token_on 6 create) revoked=$(token_on 6 create)
token_id() { [[ $1 =~ ([a-z0-9]{6})\.[a-z0-9]{16} ]] && echo "${BASH_REMATCH[1]}"; }
backup now
earlier=$(backups_of | tail -n 1)
revoke() {
  local known
  known=$(s3_snapshots plant/a)
  "$@"
  eventually 20 s3_has_new plant/a "$known"
}
revoke token_on 6 revoke "$(token_id "$revoked")"
revoke on 6 credential revoke leaving
newest=$(s3_snapshots plant/a | grep "/$(backups_of | tail -n 1)")
crash 6

key=$WORK/h6/data/pki/secrets.key
refuses "give the cluster's secrets.key" restore_on 7 s3://site/plant/a
refuses "there is no backup of the cluster state in s3://site/plant/" restore_on 7 s3://site/plant --secrets-key "$key"
refuses NoSuchBucket restore_on 7 s3://other/plant/a --secrets-key "$key"
verify() { host 7 "$CORACLE" backup verify s3://site/plant/a/ --secrets-key "$key" "${S3_OPTIONS[@]}" "$@"; }
refuses SignatureDoesNotMatch verify --etcd-s3-secret-key wrong
refuses "TLS handshake" verify --etcd-s3-endpoint-ca "$WORK/h6/data/pki/ca.crt"
lost=$(s3_snapshots plant/a)
contains "the verification" "$(verify --etcd-s3-timeout 2m)" "s3://site/$newest is intact"

# The large packs hold the two Secrets.
mkdir "$WORK/h7/packs"
for pack in $(s3_packs plant/a); do s3 GET "/$pack" -o "$WORK/h7/packs/${pack##*/}"; done
lacks "the objects" "$(cat "$WORK"/h7/packs/* | tr -cd a-z/)" /registry/
put_large_packs() {  # put_large_packs BYTES: at most so many of each
  local name
  find "$WORK/h7/packs" -size +300k -printf '%f\n' | while read -r name; do
    head -c "$1" "$WORK/h7/packs/$name" > "$WORK/h7/pack"
    s3 PUT "/$repository/data/${name:0:2}/$name" -T "$WORK/h7/pack"
  done
}
put_large_packs 200k
refuses "is damaged" restore_on 7 "s3://site/$newest" --secrets-key "$key"
equal "what a failed restore leaves" "$(ls "$WORK/h7/data")" ""
put_large_packs 1G

contains "the restore" "$(restore_on 7 s3://site/plant/a --secrets-key "$key" --force)" "downloading s3://site/$newest"
restore_on 8 s3://site/plant/a "$earlier" --secrets-key "$key" --force
start_server 7 "${options[@]}" --backup-interval 1s --backup-retention 2
eventually 20 is_ready 7
ks 7 get secret second-marker -o 'jsonpath={.data.bulk}' | base64 -d | cmp - "$WORK/h6/bulk"
await_uploads plant/a 3
eventually_equal 20 $(($(wc -l <<< "$lost") + 2)) s3_count plant/a
equal "the backups of the lost cluster" "$(s3_snapshots plant/a | grep -xF "$lost")" "$lost"
equal "foreign objects" "$(s3_keys "$repository/snapshots/0-foreign" | wc -l)" 210
crash 7

start_server 8
eventually 20 is_ready 8
eventually 20 ks 8 --kubeconfig "$WORK/h6/staying" get secrets
refuses "logged in" ks 8 --kubeconfig "$WORK/h6/leaving" get secrets
tokens=$(token_on 8 list)
contains "the tokens" "$tokens" "$(token_id "$valid")"
lacks "the tokens" "$tokens" "$(token_id "$revoked")"
