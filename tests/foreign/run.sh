#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Two agents under upstream's control plane (tools/peers.sh), with the Node authorizer and NodeRestriction.
# Usage: run.sh BUILD [CASE...]. A case is tests/foreign/<what-happens>/case.sh.
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
. "$TOP/tests/cluster/hosts.sh"
. "$TOP/tests/cluster/lib.sh"
. "$TOP/tests/cluster/static_pods.sh"
. "$TOP/tests/foreign/control_plane.sh"
select_cases foreign "$TOP/tests/foreign" "${@:2}"
export UPSTREAM_BIN
prepare_suite() { require_upstream foreign ${#CASES[@]}; UPSTREAM_BIN=$("$TOP/tools/peers.sh"); }
begin_suite foreign
stop_server() { crash 1; crash 2; }  # the control plane ends with the namespace
prepare_for_hosts
start_control_plane

start_node() {  # start_node N
  start_agent "$1" --kubeconfig "$WORK/bootstrap.kubeconfig" --cluster-cidr 10.244.0.0/16 --service-cidr 10.96.0.0/16 \
    --cluster-dns 10.96.0.10 --pod-manifest-path "$WORK/h$1/pods" --rotate-server-certificates
}
ready_nodes() { k get nodes --no-headers | grep -cw Ready; }
for n in 1 2; do
  boot "$n"
  import_demo "$n"
  start_node "$n"
done
eventually_equal 30 2 ready_nodes
# kube-apiserver verifies the nodes' certificates, which upstream leaves to an administrator to approve.
approve_serving() {
  k get csr --field-selector spec.signerName=kubernetes.io/kubelet-serving -o name | xargs -r "$KUBECTL" certificate approve
  [ -s "$WORK/h1/data/kubelet-pki/serving.pem" ] && [ -s "$WORK/h2/data/kubelet-pki/serving.pem" ]
}
eventually 40 approve_serving

run_case() {
  k create namespace "$NS" > /dev/null
  eventually 10 kn get serviceaccount/default configmap/kube-root-ca.crt
  # shellcheck source=/dev/null
  . "$TOP/tests/foreign/$CASE/case.sh"
  kn delete deployments,pods --all --grace-period=1 > /dev/null
}
after_failure() {
  for n in 1 2; do echo "-- h$n"; tail -n 12 "$WORK/h$n/log"; mend "$n"; done
  { kn get pods -o wide; kn get events; } 2>&1 | tail -n 20 || true
  echo "-- the case"
  tail -n 25 "$WORK/$CASE.log"
}
run_cases
check_daemons_survived 1 2
