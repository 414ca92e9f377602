# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the parts of `make bench`: starts upstream's programs from $PEERS (tools/peers.sh), with the certificates of a Coracle
# server, so that one kubeconfig serves both. With ON_HOST=N they run on that test host. Their settings are the defaults, except
# for rate limits and for what the namespaces require.
UPSTREAM_PIDS=()

start_upstream() {  # start_upstream PROGRAM ARGUMENTS...
  ${ON_HOST:+host "$ON_HOST"} "$PEERS/$1" "${@:2}" < /dev/null > "$WORK/$1${ON_HOST:+.h$ON_HOST}.log" 2>&1 &
  UPSTREAM_PIDS+=($!)
}
stop_upstream() {  # those that were started without ON_HOST
  kill -9 "${UPSTREAM_PIDS[@]}"
  wait "${UPSTREAM_PIDS[@]}" 2> /dev/null || true
  UPSTREAM_PIDS=()
}

# start_tls_etcd DATA PKI ADDRESS [ARGUMENTS...]: gRPC on port 2379. Where etcd can, HTTP gets port 2381: on a shared port it serves
# gRPC through Go's slower HTTP/2 server.
start_tls_etcd() {
  local http=()
  [[ $("$PEERS/etcd" --help 2>&1) != *listen-client-http-urls* ]] || http=(--listen-client-http-urls "https://$3:2381")
  start_upstream etcd --data-dir "$1" --cert-file "$2/server.crt" --key-file "$2/server.key" --listen-client-urls "https://$3:2379" \
    --advertise-client-urls "https://$3:2379" "${http[@]}" "${@:4}"
}
etcd_get() { curl -ksf --max-time 2 "https://$1:2381$2" || curl -ksf --max-time 2 "https://$1:2379$2"; }  # etcd_get ADDRESS PATH

# start_upstream_api PKI ADDRESS [ARGUMENTS...]: etcd and kube-apiserver on port 6443
start_upstream_api() {
  rm -rf "$WORK/etcd"
  start_upstream etcd --data-dir "$WORK/etcd"
  start_upstream kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address="$2" --secure-port=6443 \
    --client-ca-file="$1/ca.crt" --tls-cert-file="$1/server.crt" --tls-private-key-file="$1/server.key" --authorization-mode=RBAC \
    --service-account-issuer=https://bench --service-account-key-file="$1/server.key" \
    --service-account-signing-key-file="$1/server.key" --service-cluster-ip-range=10.43.0.0/16 "${@:3}"
  eventually 60 k get --raw /readyz
}

# start_upstream_controllers PKI [ARGUMENTS...]: the scheduler, and the controller manager with these arguments
start_upstream_controllers() {
  local both=(--kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 --kube-api-qps 5000 --kube-api-burst 5000)
  start_upstream kube-scheduler "${both[@]}"
  start_upstream kube-controller-manager "${both[@]}" --root-ca-file "$1/ca.crt" --service-account-private-key-file "$1/server.key" "${@:2}"
  eventually 60 k get configmap kube-root-ca.crt
  eventually 60 k get serviceaccount default
}
