#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Sends the same requests to Coracle and to upstream's kube-apiserver and compares who is refused: run.sh BUILD [--live|--record]
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
[ $# = 1 ] || PROGRAMS=$("$TOP/tools/peers.sh" 1.34)
begin_suite access 1
openssl ecparam -name prime256v1 -genkey -noout -out "$WORK/test.key"

if [ $# -gt 1 ]; then
  # Both end with this script's pid namespace. Each static token is its user's name.
  printf '%s\n' root,root,0,system:masters view,view,1 edit,edit,2 admin,admin,3 system:node:gw1,system:node:gw1,4,system:nodes \
    > "$WORK/tokens.csv"
  "$PROGRAMS/etcd" --data-dir /run/etcd > "$WORK/etcd.log" 2>&1 &
  "$PROGRAMS/kube-apiserver" --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --secure-port 7443 \
    --advertise-address 172.30.0.1 --cert-dir "$WORK/upstream" --token-auth-file "$WORK/tokens.csv" --enable-bootstrap-token-auth \
    --authorization-mode Node,RBAC --enable-admission-plugins NodeRestriction --allow-privileged --service-cluster-ip-range 10.43.0.0/16 \
    --service-account-key-file "$WORK/test.key" --service-account-signing-key-file "$WORK/test.key" \
    --service-account-issuer https://kubernetes.default.svc.cluster.local > "$WORK/kube-apiserver.log" 2>&1 &
fi

start_server
for user in view edit admin "system:node:gw1 system:nodes"; do
  # shellcheck disable=SC2086
  "$CORACLE" kubeconfig $user --data-dir "$WORK/data" --run-dir "$WORK/run" --server https://127.0.0.1:6443 \
    > "$WORK/${user%% *}.kubeconfig"
done
run_part "$WORK/compare.log" python3 "$TOP/tests/access/compare.py" "${@:2}"
check_server_survived
fail_on_sanitizer_reports "$WORK/server.log"
close_report access
