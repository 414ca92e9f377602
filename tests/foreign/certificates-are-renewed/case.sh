# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
certificate=$WORK/h1/data/kubelet-pki/client.pem
requesters() { k get csr --sort-by .metadata.creationTimestamp -o 'jsonpath={range .items[*]}{.spec.username}{"\n"}{end}'; }
serial() { openssl x509 -in "$certificate" -noout -serial; }
renewed_at() { k -n kube-node-lease get lease h1 -o 'jsonpath={.spec.renewTime}'; }
next_certificate() { eventually 40 prints_other_than "$1" serial; }
await_expiry() { while openssl x509 -in "$1" -noout -checkend 0 > /dev/null; do sleep 1; done; sleep 1; }

start_controllers 30s
stop_daemon 1
rm "$certificate"
start_node 1
eventually 40 test -s "$certificate"
cp "$certificate" "$WORK/first.pem"
next_certificate "$(serial)"
equal "who asked" "$(requesters | tail -n 1)" system:node:h1
await_expiry "$WORK/first.pem"
eventually 15 prints_other_than "$(renewed_at)" renewed_at

# A device that was off for too long bootstraps again.
stop_daemon 1
start_controllers 24h
await_expiry "$certificate"
expired=$(serial)
before=$(renewed_at)
start_node 1
next_certificate "$expired"
equal "who asked" "$(requesters | tail -n 1)" "system:bootstrap:${BOOTSTRAP_TOKEN%.*}"
eventually 15 prints_other_than "$before" renewed_at
eventually 15 host 1 "$CORACLE" status --data-dir "$WORK/h1/data" --kubeconfig "$WORK/bootstrap.kubeconfig"

# A kubeconfig that has the node's own certificate needs no request.
stop_daemon 1
rm "$certificate"
make_certificate h1 /O=system:nodes/CN=system:node:h1
cp "$WORK/bootstrap.kubeconfig" "$WORK/saved.kubeconfig"
write_kubeconfig "$WORK/bootstrap.kubeconfig" "client-certificate: h1.crt, client-key: h1.key"
before=$(renewed_at)
start_node 1
eventually 15 prints_other_than "$before" renewed_at
[ ! -e "$certificate" ] || fail "a certificate was requested"
mv "$WORK/saved.kubeconfig" "$WORK/bootstrap.kubeconfig"
