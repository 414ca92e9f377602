# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by cases: SeaweedFS on host 9, with signature checks. It has the bucket "site", HTTP on port 8333 and HTTPS on 8443.
S3_HOST=$(url_host 9)
S3_SECRET='s3cret/Key+0123456789'
S3_CA=$WORK/h9/s3.crt
S3_OPTIONS=(--etcd-s3-endpoint "$S3_HOST:8443" --etcd-s3-endpoint-ca "$S3_CA" --etcd-s3-access-key gateway-id --etcd-s3-secret-key "$S3_SECRET")

s3() {  # s3 METHOD PATH [CURL_OPTIONS...]
  curl -fsS -m 120 --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 -u "gateway-id:$S3_SECRET" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    -X "$1" "http://$S3_HOST:8333/site$2" "${@:3}"
}
s3_keys() { s3 GET "?list-type=2&prefix=${1//\//%2F}" | tr '<' '\n' | sed -n 's/^Key>//p'; }  # s3_keys PREFIX
s3_repository() { s3_keys "$1/restic-" | sed -n "s|\(.*\)/config$|s3:http://$S3_HOST:8333/site/\1|p"; }  # s3_repository FOLDER: as restic names them
s3_snapshots() { s3_keys "$1/restic-" | sed -n '\|/snapshots/[0-9a-f]\{64\}$|p'; }  # s3_snapshots FOLDER: one key for each backup
s3_packs() { s3_keys "$1/restic-" | sed -n '\|/data/|p'; }  # s3_packs FOLDER
s3_count() { s3_snapshots "$1" | wc -l; }
s3_has_new() { s3_snapshots "$1" | grep -vxF "$2"; }  # s3_has_new FOLDER KNOWN_KEYS
await_uploads() {  # await_uploads FOLDER COUNT
  local known
  for _ in $(seq "$2"); do
    known=$(s3_snapshots "$1")
    eventually 30 s3_has_new "$1" "$known"
  done
}
slow_uploads() { tc qdisc replace dev p9 root tbf rate "$1" burst 16kb latency 400ms; }  # slow_uploads RATE: what the bucket receives
mend_uploads() { tc qdisc del dev p9 root; mend 9; }
upload_problem_has() { node_condition "$1" BackupUploadFailed message | grep -- "$2"; }  # upload_problem_has N PATTERN
restore_on() { host "$1" "$CORACLE" restore "${@:2}" --data-dir "$WORK/h$1/data" --node-name "h$1" "${S3_OPTIONS[@]}"; }

start_s3() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 7300 -subj /CN=s3 -addext "subjectAltName=IP:$(address 9)" \
    -keyout "$WORK/h9/s3.key" -out "$S3_CA" 2> /dev/null
  cat > "$WORK/h9/s3.json" << END
{"identities": [
  {"name": "gateway", "credentials": [{"accessKey": "gateway-id", "secretKey": "$S3_SECRET"}], "actions": ["Admin", "Read", "Write", "List"]},
  {"name": "reader", "credentials": [{"accessKey": "reader-id", "secretKey": "$S3_SECRET"}], "actions": ["Read", "List"]}]}
END
  # Its sockets have fixed names in /tmp.
  # shellcheck disable=SC2016
  host 9 sh -c 'cd "$0" && exec 3< "$(command -v weed)" && mount -t tmpfs tmpfs /tmp && exec /proc/self/fd/3 "$@"' "$WORK/h9" \
    server -dir=data -ip=127.0.0.1 -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=1024 -volume.max=30 \
    -volume.minFreeSpace=0 -s3 -s3.config=s3.json -s3.ip.bind="$(address 9)" -s3.port.iceberg=0 -s3.port.https=8443 \
    -s3.cert.file=s3.crt -s3.key.file=s3.key < /dev/null > "$WORK/h9/log" 2>&1 &
  disown $!
  eventually 30 s3 PUT ""
  eventually 30 s3 PUT /ready -d ready
}
