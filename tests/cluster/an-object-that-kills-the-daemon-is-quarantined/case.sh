# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The test build dies whenever COMPONENT works on an object named kill-COMPONENT (tests/hooks/object_fault.cc).
own_hosts 6
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"
export KUBECONFIG=$WORK/h6/kubeconfig
start() { start_server 6; eventually 20 is_ready 6; }
start_and_die() {
  # shellcheck disable=SC2046
  ! host 6 timeout 120 "$CORACLE" server $(common_options 6) --write-kubeconfig "$KUBECONFIG" >> "$WORK/h6/log" 2>&1 || fail "it ended well"
}
reports() { ks 6 get events -A --field-selector reason=Quarantined -o 'jsonpath={.items[*].involvedObject.name}' | tr ' ' '\n' | grep -x "$1"; }
quarantines() { grep -c 'object quarantined' "$WORK/h6/log" || true; }
pod() { echo "{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: {containers: [{name: a, image: 'coracle.local/demo:1', command: [sleep, '9999']}], ${2:-}}}"; }
create() { printf -- '---\n%s\n' "$1" | ks 6 create --validate=false -f -; }
start
eventually 20 ks 6 get serviceaccount default
create "$(pod bystander)"

for _ in 1 2 3; do kill_daemon 6; start; done
equal "objects quarantined by unrelated kills" "$(quarantines)" 0

survives() {  # survives KIND NAME MANIFEST
  create "$3" || true  # The daemon may die before it answers.
  eventually 20 daemon_gone 6
  start_and_die
  start
  eventually 20 reports "$2"
  contains "the metric" "$(ks 6 get --raw /metrics)" "coracle_quarantined_objects 1"
  "$KUBECTL" delete "$1" "$2" --timeout=60s
  daemon_alive 6
}
survives pod kill-kubelet "$(pod kill-kubelet 'nodeName: h6')"
survives pod kill-scheduler "$(pod kill-scheduler)"
survives pod kill-controller-manager "$(pod kill-controller-manager)"
survives service kill-kube-proxy '{apiVersion: v1, kind: Service, metadata: {name: kill-kube-proxy}, spec: {ports: [{port: 80}]}}'
survives networkpolicy kill-network-policy \
  '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: kill-network-policy}, spec: {podSelector: {}}}'
survives job kill-job-controller "{apiVersion: batch/v1, kind: Job, metadata: {name: kill-job-controller},
  spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: 'coracle.local/demo:1'}]}}}}"
survives role kill-apiserver '{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: kill-apiserver}}'
equal "the other Pod" "$(ks 6 get pod bystander -o 'jsonpath={.status.phase} {..restartCount}')" "Running 0"

# A power cut forgets the first death, so the second one quarantines nothing.
create "$(pod kill-scheduler-again)" || true
eventually 20 daemon_gone 6
crash 6
boot 6
start_and_die
start_and_die
start
eventually 20 reports kill-scheduler-again
