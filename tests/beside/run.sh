#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tells the same stories to Coracle and to upstream's control plane and compares what becomes of them: run.sh BUILD [STORY...]
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
use_build "$1"
require_upstream beside 1
PROGRAMS=$("$TOP/tools/peers.sh" 1.34)
if [ $# != 2 ]; then  # each story has clusters of its own; they mostly wait
  [ $# -gt 1 ] || set -- "$1" "$TOP"/tests/beside/stories/*.sh field-managers zero-values admission node
  require_root beside $(($# - 1))
  status=0
  basename -s .sh "${@:2}" | xargs -n 1 -P 4 "$0" "$1" | tee "$TOP/build/beside.log" || status=$?
  count_passed "$(grep -c ' ok$' "$TOP/build/beside.log" || true)"
  count_failed $(($# - 1 - report_passed))
  close_report beside
  exit $status
fi
[ "$2" != node ] || exec "$TOP/tests/beside/node/run.sh" "$1"
export NS=$2 GO_CLIENT
prepare_suite() { [ "$NS" != zero-values ] || GO_CLIENT=$("$TOP/tests/client-go/build.sh"); }
begin_suite "beside/$NS" 1
start_server

# With Coracle's authority and certificates, so that one kubeconfig serves both. All end with this script's pid namespace.
upstream() { "$PROGRAMS/$1" "${@:2}" > "$WORK/$1.log" 2>&1 & }
pki=$WORK/data/pki
sed 's/:6443/:7443/' "$KUBECONFIG" > "$WORK/upstream.kubeconfig"
# As near to 1.36 as 1.34 can be, and without dynamic resources.
gates=--feature-gates=MaxUnavailableStatefulSet=true,DeploymentReplicaSetTerminatingReplicas=true,PodTopologyLabelsAdmission=true
gates+=,ClearingNominatedNodeNameAfterBinding=true
if [ "$NS" = zero-values ]; then  # as many fields as possible
  gates+=,ImageVolume=true,ContainerRestartRules=true,EnvFiles=true,HostnameOverride=true,HPAConfigurableTolerance=true,ResourceHealthStatus=true
else
  gates+=,DynamicResourceAllocation=false
fi
more=()
if [ "$NS" = admission ]; then
  gates+=,MutatingAdmissionPolicy=true
  more=(--runtime-config admissionregistration.k8s.io/v1beta1=true)
fi
upstream etcd --data-dir /run/etcd
upstream kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --secure-port 7443 --advertise-address 172.30.0.1 \
  --client-ca-file "$pki/ca.crt" --tls-cert-file "$pki/server.crt" --tls-private-key-file "$pki/server.key" --authorization-mode RBAC \
  --service-account-key-file "$pki/server.key" --service-account-signing-key-file "$pki/server.key" --service-account-issuer https://here \
  --service-cluster-ip-range 10.43.0.0/16 "$gates" "${more[@]}"
eventually 30 k --kubeconfig "$WORK/upstream.kubeconfig" get --raw /readyz
if [ "$NS" = field-managers ] || [ "$NS" = admission ]; then  # need no controllers
  python3 -B "$TOP/tests/beside/${NS/-/_}.py"
  exit
fi
if [ "$NS" = zero-values ]; then
  python3 -B "$TOP/tests/beside/zero_values.py" "$GO_CLIENT" ${KINDS:+"$KINDS"}
  exit
fi
both=("$gates" --kubeconfig "$WORK/upstream.kubeconfig" --leader-elect=false --secure-port 0 --kube-api-qps 500 --kube-api-burst 500)
upstream kube-scheduler "${both[@]}"
upstream kube-controller-manager "${both[@]}" --root-ca-file "$pki/ca.crt" --service-account-private-key-file "$pki/server.key" \
  --cluster-signing-cert-file "$pki/ca.crt" --cluster-signing-key-file "$pki/ca.key" --pvclaimbinder-sync-period 1s \
  --controllers '*,-persistentvolume-attach-detach-controller'
eventually 30 k --kubeconfig "$WORK/upstream.kubeconfig" get serviceaccount default
python3 -B "$TOP/tests/beside/run.py"
