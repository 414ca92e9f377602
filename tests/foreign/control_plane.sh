# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by run.sh: upstream's control plane on the switch's address, set up as kubeadm does it.
API=https://172.30.0.254:6443
BOOTSTRAP_TOKEN=abcdef.0123456789abcdef

make_certificate() {  # make_certificate NAME SUBJECT [EXTENSION]
  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -keyout "$WORK/$1.key" -out "$WORK/$1.crt" -subj "$2" \
    -CA "$WORK/ca.crt" -CAkey "$WORK/ca.key" -addext basicConstraints=CA:FALSE ${3:+-addext "$3"} 2> /dev/null
}
write_kubeconfig() {  # write_kubeconfig FILE USER_FIELDS
  cat > "$1" << YAML
apiVersion: v1
kind: Config
clusters: [{name: other, cluster: {server: "https://127.0.0.1:1"}}, {name: c, cluster: {server: "$API", certificate-authority: ca.crt}}]
users: [{name: u, user: {$2}}]
contexts: [{name: here, context: {cluster: c, user: u}}]
current-context: here
YAML
}
run_upstream() {  # run_upstream PROGRAM OPTION...
  "$UPSTREAM_BIN/$1" "${@:2}" < /dev/null >> "$WORK/$1.log" 2>&1 &
  echo $! > "$WORK/$1.pid"
  disown $!
}
start_controllers() {  # start_controllers CERTIFICATE_LIFE
  [ ! -s "$WORK/kube-controller-manager.pid" ] || kill -9 "$(cat "$WORK/kube-controller-manager.pid")"
  run_upstream kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
    --allocate-node-cidrs --cluster-cidr 10.244.0.0/16 --root-ca-file "$WORK/ca.crt" \
    --service-account-private-key-file "$WORK/admin.key" --node-monitor-grace-period 25s \
    --cluster-signing-cert-file "$WORK/ca.crt" --cluster-signing-key-file "$WORK/ca.key" --cluster-signing-duration "$1"
}

start_control_plane() {
  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -keyout "$WORK/ca.key" -out "$WORK/ca.crt" -subj /CN=kubernetes 2> /dev/null
  make_certificate apiserver /CN=kube-apiserver subjectAltName=IP:172.30.0.254,IP:10.96.0.1
  make_certificate admin /O=system:masters/CN=admin
  make_certificate kubelet-client /CN=kube-apiserver-kubelet-client
  write_kubeconfig "$KUBECONFIG" "client-certificate: admin.crt, client-key: admin.key"
  write_kubeconfig "$WORK/bootstrap.kubeconfig" "token: $BOOTSTRAP_TOKEN"
  run_upstream etcd --data-dir /run/etcd
  run_upstream kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address 172.30.0.254 \
    --service-cluster-ip-range 10.96.0.0/16 --client-ca-file "$WORK/ca.crt" \
    --tls-cert-file "$WORK/apiserver.crt" --tls-private-key-file "$WORK/apiserver.key" \
    --authorization-mode Node,RBAC --enable-admission-plugins NodeRestriction --enable-bootstrap-token-auth \
    --service-account-issuer "$API" --service-account-key-file "$WORK/admin.key" \
    --service-account-signing-key-file "$WORK/admin.key" --kubelet-preferred-address-types InternalIP \
    --kubelet-client-certificate "$WORK/kubelet-client.crt" --kubelet-client-key "$WORK/kubelet-client.key" \
    --kubelet-certificate-authority "$WORK/ca.crt"
  local until=$((SECONDS + 300))
  until k get --raw /readyz > /dev/null 2>&1; do
    [ $SECONDS -lt $until ] || fail "kube-apiserver is not ready: $(tail -n 5 "$WORK/kube-apiserver.log")"
    sleep 2
  done
  start_controllers 24h
  run_upstream kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
  k -n kube-system create secret generic "bootstrap-token-${BOOTSTRAP_TOKEN%.*}" --type bootstrap.kubernetes.io/token \
    --from-literal "token-id=${BOOTSTRAP_TOKEN%.*}" --from-literal "token-secret=${BOOTSTRAP_TOKEN#*.}" \
    --from-literal usage-bootstrap-authentication=true > /dev/null
  # The nodes get exactly the permissions that the manual lists.
  # shellcheck disable=SC2016
  sed -n '/^# What kube-proxy reads/,/^`/{/^`/d; s/^kubectl/k/; p}' "$TOP/docs/nodes.md" > "$WORK/rbac.sh"
  . "$WORK/rbac.sh" > /dev/null
}
