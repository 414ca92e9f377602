# SPDX-License-Identifier: GPL-2.0-or-later
# kubectl: any
for verb in server kubeconfig image status check stop version help; do
  contains "help of $verb" "$("$CORACLE" "$verb" --help)" "Usage: coracle $verb"
  contains "overview" "$("$CORACLE" help)" "$verb"
done
code_of() { local code=0; "$@" > "$WORK/cli.out" 2>&1 || code=$?; echo $code; }
equal "unknown command" "$(code_of "$CORACLE" servr)" 2
contains suggestion "$(cat "$WORK/cli.out")" 'did you mean "server"?'
equal "unknown flag" "$(code_of "$CORACLE" server --data-dirr x)" 2
contains suggestion "$(cat "$WORK/cli.out")" 'did you mean "data-dir"?'
equal "flag of another command" "$(code_of "$CORACLE" status --port 1)" 2
equal "number out of range" "$(code_of "$CORACLE" server --port 99999)" 2
equal "bad number in the environment" "$(code_of env CORACLE_PORT=abc "$CORACLE" server)" 2
mkdir -p "$WORK/conf/c.yaml.d"
echo 'port: 6555' > "$WORK/conf/c.yaml"
echo 'data-dri: /x' > "$WORK/conf/c.yaml.d/10-typo.yaml"
equal "unknown key in a drop-in" "$(code_of "$CORACLE" server --config "$WORK/conf/c.yaml")" 2
contains "names the file" "$(cat "$WORK/cli.out")" 10-typo.yaml
contains suggestion "$(cat "$WORK/cli.out")" 'did you mean "data-dir"?'
equal "overlapping networks" "$(code_of "$CORACLE" server --data-dir "$WORK/d2" --run-dir "$WORK/r2" --service-cidr 10.42.0.0/16)" 2
# A second server on the same run directory is refused and harms nothing.
equal "second server" "$(code_of "$CORACLE" server --data-dir "$WORK/data" --run-dir "$WORK/run" --pid-file "$WORK/run/coracle.pid" --pid-file "$WORK/coracle.pid")" 1
server_alive || fail "the first server died"
status=$("$CORACLE" status --data-dir "$WORK/data" --kubeconfig "$KUBECONFIG")
contains "status shows the node" "$status" node-1
contains "status shows Pods" "$status" Pods
"$CORACLE" kubeconfig alice staff --data-dir "$WORK/data" --server https://127.0.0.1:6443 > "$WORK/alice.kubeconfig"
refuses Forbidden "$KUBECTL" --kubeconfig "$WORK/alice.kubeconfig" -n "$NS" get pods
refuses alice "$KUBECTL" --kubeconfig "$WORK/alice.kubeconfig" -n "$NS" get pods
"$CORACLE" kubeconfig --data-dir "$WORK/data" --server https://127.0.0.1:6443 > "$WORK/admin2.kubeconfig"
"$KUBECTL" --kubeconfig "$WORK/admin2.kubeconfig" -n "$NS" get pods
# Without --server it leads where the server's own does.
CORACLE_WRITE_KUBECONFIG=$KUBECONFIG "$CORACLE" kubeconfig --data-dir "$WORK/data" > "$WORK/admin3.kubeconfig"
equal "URL" "$(grep server: "$WORK/admin3.kubeconfig")" "$(grep server: "$KUBECONFIG")"
contains "URL of a server that listens on loopback" "$("$CORACLE" kubeconfig --data-dir "$WORK/data")" 'server: "https://127.0.0.1:6443"'
contains "URL without a server's file" "$(CORACLE_KUBECONFIG=$WORK/absent "$CORACLE" kubeconfig --data-dir "$WORK/data")" 'server: "https://172.30.0.1:6443"'
equal "kubeconfig is private" "$(stat -c %a "$KUBECONFIG")" 600
"$CORACLE" check --data-dir "$WORK/data" > "$WORK/check.out" || fail "check: $(grep MISSING "$WORK/check.out")"
check_with() { echo "$1" > "$WORK/conf/d.yaml"; "$CORACLE" check --disable-agent --data-dir "$WORK/data" --config "$WORK/conf/d.yaml" 2>&1; }
check_with 'backup-interval: 6h'
for line in 'backup-interval: 6' 'api-vip: 192.0.2.10/24' 'load-balancer-pool: [192.0.2.200-220]' 'node-name: gw_1'; do
  equal "the status with $line" "$(code_of check_with "$line")" 2
  contains "$line" "$({ check_with "$line" || true; } | tail -n 1)" "${line%%:*}"
done
for line in 'join: http://gw1' 'service-cidr: 172.21.0.0/16'; do  # Only a first start reads these.
  echo "$line" > "$WORK/conf/d.yaml"
  refuses "${line#* }" "$CORACLE" check --disable-agent --data-dir "$WORK/d6" --config "$WORK/conf/d.yaml"
done
refuses "token: the value is empty" check_with 'token:'
refuses "a space after the colon" check_with 'join:192.0.2.10'
refuses 'did you mean "status"?' "$CORACLE" stauts
refuses "permission denied" setpriv --reuid 65534 --clear-groups "$CORACLE" member list --run-dir "$WORK/run"
# A daemon that is starting is waited for: what is loaded beside it would stay unknown to it.
mkdir "$WORK/r5"; echo $$ > "$WORK/r5/coracle.pid"
equal "waits" "$(code_of timeout 1 "$CORACLE" image ls --data-dir "$WORK/d5" --run-dir "$WORK/r5")" 124
equal "no data directory" "$(code_of env CORACLE_DATA_DIR= "$CORACLE" kubeconfig)" 2
(cd "$WORK" && refuses "$WORK/d3/pki" "$CORACLE" kubeconfig --data-dir d3)
equal "a full disk" "$(code_of sh -c "'$CORACLE' version > /dev/full")" 1
# Who reads only the beginning hears no complaint.
for words in version "help server"; do
  # shellcheck disable=SC2086
  { sleep 0.2; code=0; "$CORACLE" $words 2> "$WORK/pipe.err" || code=$?; echo $code > "$WORK/pipe.code"; } | true
  equal "a closed pipe" "$(cat "$WORK/pipe.code" "$WORK/pipe.err")" 141
done
# An agent's device does not begin a cluster of its own by a mistaken verb.
mkdir "$WORK/d4"; echo '{}' > "$WORK/d4/agent.json"
refuses "is an agent of a cluster" "$CORACLE" server --data-dir "$WORK/d4" --run-dir "$WORK/r4"
# What makes no sense is found before anything is made of the rest.
for option in certificate-life timing load-balancer eviction-hard token; do
  equal "nonsense" "$(code_of "$CORACLE" server --data-dir "$WORK/d6" --run-dir "$WORK/r6" --$option x)" 2
  contains "names the option" "$(cat "$WORK/cli.out")" "$option:"
  equal "nothing was made" "$(find "$WORK" -maxdepth 2 -path "$WORK/d6/*")" ""
done
# TLS failures name their cause.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=other -keyout "$WORK/other.key" -out "$WORK/other.crt"
status_with() {  # status_with KEY FILE: the kubeconfig's KEY is replaced by the content of FILE
  sed "s|$1: .*|$1: $(base64 -w 0 "$2")|" "$KUBECONFIG" > "$WORK/changed.kubeconfig"
  "$CORACLE" status --data-dir "$WORK/data" --run-dir "$WORK/run" --kubeconfig "$WORK/changed.kubeconfig"
}
refuses "TLS handshake failed: the certificate is signed by an unknown authority" status_with certificate-authority-data "$WORK/other.crt"
refuses "cannot load the TLS private key: malformed key" status_with client-key-data "$WORK/other.crt"
refuses 'unknown subcommand "lst"' "$CORACLE" member lst
