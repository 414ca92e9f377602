# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed curl openssl g++
# Backups go to S3 by a Secret that only one server names. All clocks are five years ahead. Each failure shows on the leader's Node.
. "$TOP/tests/cluster/s3.sh"
own_hosts 6 7 8 9
start_s3
make_clock
for n in 6 7 8; do jump $n $((5 * 365 * 86400)); done
shifted start_server 6 --etcd-s3 --etcd-s3-config-secret s3 --backup-interval 2s --backup-retention 5 --token abcdef.0123456789abcdef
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
await_uploads a/state/ 1

# The copy of the key from before a rotation keeps one backup.
cp "$key" "$WORK/h6/old.key"
on 6 secrets rotate
await_uploads a/state/ 4
eventually_equal 20 3 s3_count a/state/
refuses "needs a newer secrets.key" verify a "$WORK/h6/old.key"
verify "$(s3_backups a/state/ | sed -n 1p)" "$WORK/h6/old.key"

# The link breaks in the middle of an upload, and then the leader loses power in the middle of one.
unfinished() { comm -23 <(s3_keys a/parts/state/ | cut -d/ -f4 | sort -u) <(s3_backups a/state/ | cut -d/ -f3 | sort) | grep .; }
slow 9 4mbit
eventually 20 unfinished
cut_off 9 6 7 8
eventually 30 problem_has "time"
mend 9
await_uploads a/state/ 1
eventually 20 problem_has "the problem is gone"
slow 9 4mbit
first=$(leader_by 6)
eventually 20 unfinished
crash "$first"
mend 9
await_uploads a/state/ 2
uploads_with_parts() { s3_keys a/parts/state/ | cut -d/ -f4 | sort -u | wc -l; }
eventually_equal 20 3 uploads_with_parts
lacks "the logs" "$(cat "$WORK"/h[678]/log)" "$S3_SECRET"
