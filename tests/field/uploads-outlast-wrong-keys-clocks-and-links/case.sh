# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed restic curl openssl g++
# Backups go to S3 by a Secret that only one server names. All clocks are five years ahead. Each failure shows on the leader's Node.
. "$TOP/tests/cluster/s3.sh"
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7 8 9
start_s3
make_clock
for n in 6 7 8; do jump $n $((5 * 365 * 86400)); done
shifted start_server 6 --etcd-s3 --etcd-s3-config-secret s3 --backup-interval 2s --backup-retention 5 --token abcdef.0123456789abcdef \
  --backup-keep-daily 0 --backup-keep-weekly 0
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
contains "the log" "$(cat "$WORK/h6/log")" "only the Secret's etcd-s3-retention"
for n in 7 8; do shifted start_server $n --join "$(address 6)" --token abcdef.0123456789abcdef; done
eventually_equal 30 3 voters_by 6
problem_has() { upload_problem_has "$(leader_by 6)" "$1"; }
eventually 20 problem_has "Secret kube-system/s3 does not exist"

k -n kube-system create configmap s3-ca --from-file "$S3_CA"
k apply -f - << END
apiVersion: v1
kind: Secret
metadata: {name: s3, namespace: kube-system}
type: etcd.k3s.cattle.io/s3-config-secret
stringData:
  etcd-s3-endpoint: "$S3_HOST:8443"
  etcd-s3-endpoint-ca: ""
  etcd-s3-endpoint-ca-name: s3-ca
  etcd-s3-skip-ssl-verify: "false"
  etcd-s3-access-key: reader-id
  etcd-s3-secret-key: wrong
  etcd-s3-bucket: site
  etcd-s3-folder: "hall 1/ü&+"
  etcd-s3-region: us-east-1
  etcd-s3-insecure: "false"
  etcd-s3-timeout: 20s
  etcd-s3-retention: "2"
  etcd-s3-proxy: ""
END
set_key() { k -n kube-system patch secret s3 -p "{\"stringData\": {\"etcd-s3-$1\": \"$2\"}}"; }
eventually 20 problem_has SignatureDoesNotMatch
head -c 700000 /dev/urandom > "$WORK/h6/bulk"
for i in 1 2 3; do k create secret generic "bulk-$i" --from-file "$WORK/h6/bulk"; done
set_key secret-key "$S3_SECRET"
eventually 20 problem_has "PUT .*AccessDenied"
contains "the metrics" "$(ks "$(leader_by 6)" get --raw /metrics)" 'coracle_node_problem{condition="BackupUploadFailed"} 1'
set_key access-key gateway-id
eventually 20 problem_has "the problem is gone"
verify() { host 6 "$CORACLE" backup verify "s3://site/$1" --secrets-key "$2" "${S3_OPTIONS[@]}"; }
key=$WORK/h6/data/pki/secrets.key
eventually 20 verify "hall 1/ü&+" "$key"
set_key folder a
await_uploads a 1

# The copy of the key from before a rotation keeps one backup.
cp "$key" "$WORK/h6/old.key"
former=$(s3_repository a)
on 6 secrets rotate
await_uploads a 4
eventually_equal 20 3 s3_count a
refuses "needs a newer secrets.key" verify a "$WORK/h6/old.key"
verify "$(s3_snapshots a | grep -F "${former##*/}")" "$WORK/h6/old.key"

# The link breaks in the middle of an upload, and then the leader loses power in the middle of one.
received_bytes() { host 9 cat /proc/net/dev | awk '$1 == "eth0:" {print $2}'; }
has_received() { [ "$(received_bytes)" -ge "$1" ]; }
begin_slow_upload() {  # begin_slow_upload NAME: of three new Secrets. The bucket has a part of them afterwards.
  local before i
  slow_uploads 2mbit
  before=$(received_bytes)
  for i in 1 2 3; do
    head -c 700000 /dev/urandom > "$WORK/h6/bulk"
    k create secret generic "$1-$i" --from-file "$WORK/h6/bulk"
  done
  eventually 30 has_received $((before + 1300000))
}
begin_slow_upload outage
cut_off 9 6 7 8
eventually 30 problem_has "time"
mend_uploads
await_uploads a 1
eventually 20 problem_has "the problem is gone"
first=$(leader_by 6)
begin_slow_upload power-cut
crash "$first"
mend_uploads
await_uploads a 2
eventually_equal 20 3 s3_count a
lacks "the logs" "$(cat "$WORK"/h[678]/log)" "$S3_SECRET"

# Both repositories are whole, also after the other servers have lost power.
for n in 6 7 8; do [ $n = "$first" ] || crash $n; done
restic_in "$former" "$WORK/h6/old.key" check --read-data
restic_in "$(s3_repository a | grep -vxF "$former")" "$key" check --read-data
