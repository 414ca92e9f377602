# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: weed curl openssl tar
# Only a Secret has the bucket's endpoint and keys. A claim returns without them being typed again: on the server, and from a laptop that
# does not reach the bucket.
. "$TOP/tests/cluster/s3.sh"
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 8 9
start_s3
printf 'etcd-s3: true\netcd-s3-config-secret: s3\n' > "$WORK/h6/coracle.yaml"
first_server 6 --config "$WORK/h6/coracle.yaml"
k -n kube-system create secret generic s3 --from-literal "etcd-s3-endpoint=$S3_HOST:8443" --from-file "etcd-s3-endpoint-ca=$S3_CA" \
  --from-literal etcd-s3-bucket=site --from-literal etcd-s3-folder=plant --from-literal etcd-s3-access-key=gateway-id \
  --from-literal "etcd-s3-secret-key=$S3_SECRET"
new_claim settings 6
echo years > "$(claim_path settings 6)/history"
k label pvc settings coracle.io/backup=true
eventually_equal 20 1 count_backups settings

comes_back_by() {  # comes_back_by COMMAND...
  echo spoilt > "$(claim_path settings 6)/history"
  "$@" --force
  equal "the file after $*" "$(cat "$(claim_path settings 6)/history")" years
}
comes_back_by on 6 volume import settings s3://site/plant --config "$WORK/h6/coracle.yaml"
comes_back_by on 6 volume import settings s3://site/plant
comes_back_by on 6 backup restore settings

cut_off 9 8
sed "s|server: .*|server: https://$(url_host 6):6443|" "$KUBECONFIG" > "$WORK/h8/kubeconfig"
laptop() { host 8 "$CORACLE" "$@" --kubeconfig "$WORK/h8/kubeconfig"; }
comes_back_by laptop volume import settings s3://site/plant
comes_back_by laptop backup restore settings
