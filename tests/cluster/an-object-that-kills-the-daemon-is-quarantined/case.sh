# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The test build dies whenever COMPONENT works on an object named abort-COMPONENT, or the like (tests/hooks/object_fault.cc).
own_hosts 6
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"
export KUBECONFIG=$WORK/h6/kubeconfig
start() { with_memory_cap $((64 << 20)) start_server 6; eventually 20 is_ready 6; }
start_and_die() {  # with the cap that `start` has set up
  # shellcheck disable=SC2046
  ! host 6 timeout 120 "$WORK/h6/capped" server $(common_options 6) --write-kubeconfig "$KUBECONFIG" >> "$WORK/h6/log" 2>&1 || fail "it ended well"
}
reports() { ks 6 get events -A --field-selector reason=Quarantined -o 'jsonpath={.items[*].involvedObject.name}' | tr ' ' '\n' | grep -x "$1"; }
pod() { echo "{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: {containers: [{name: a, image: 'coracle.local/demo:1', command: [sleep, '9999']}], ${2:-}}}"; }
create() { printf -- '---\n%s\n' "$1" | ks 6 create --validate=false -f -; }
start
eventually 20 ks 6 get serviceaccount default
create "$(pod bystander)"

# Kills from outside count for nothing, also if each interrupts the work on one object. Other tests may change the machine's count of OOM kills.
cat /proc/vmstat > "$WORK/vmstat"
host 6 mount --bind "$WORK/vmstat" /proc/vmstat
kill_daemon 6
start
create "$(pod sigkill-scheduler)" || true
eventually 20 daemon_gone 6
for _ in 1 2 3; do start_and_die; done
equal "deaths that count against an object" "$(grep -c 'died while it worked\|object quarantined' "$WORK/h6/log" || true)" 0
host 6 umount /proc/vmstat
# Without that count, every death is suspect.
host 6 mount --bind /dev/null /proc/vmstat
start_and_die
start
host 6 umount /proc/vmstat
"$KUBECTL" delete pod sigkill-scheduler --timeout=60s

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
survives pod crash-kubelet "$(pod crash-kubelet 'nodeName: h6')"
survives pod exhaust-scheduler "$(pod exhaust-scheduler)"
survives pod abort-controller-manager "$(pod abort-controller-manager)"
survives service abort-kube-proxy '{apiVersion: v1, kind: Service, metadata: {name: abort-kube-proxy}, spec: {ports: [{port: 80}]}}'
survives networkpolicy abort-network-policy \
  '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: abort-network-policy}, spec: {podSelector: {}}}'
survives job abort-job-controller "{apiVersion: batch/v1, kind: Job, metadata: {name: abort-job-controller},
  spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: 'coracle.local/demo:1'}]}}}}"
survives role abort-apiserver '{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: abort-apiserver}}'
equal "the other Pod" "$(ks 6 get pod bystander -o 'jsonpath={.status.phase} {..restartCount}')" "Running 0"

# A power cut forgets the first death, so the second one quarantines nothing.
create "$(pod abort-again-scheduler)" || true
eventually 20 daemon_gone 6
crash 6
boot 6
start_and_die
start_and_die
start
eventually 20 reports abort-again-scheduler
