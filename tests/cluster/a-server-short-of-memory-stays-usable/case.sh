# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Near its limit a server refuses creates, and after two kills for memory it pauses its controllers. Both end by themselves.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
start() { with_memory_cap $((48 << 20)) start_server 6; eventually 20 is_ready 6; }
many() { python3 "$TOP/tests/cluster/many.py" "$(address 6)" "$@"; }
prints() { [[ $("${@:2}") == *"$1"* ]]; }  # prints PART COMMAND...
metrics() { k get --raw /metrics; }
start
eventually_equal 20 True node_condition 6 Ready
k create namespace runaway
contains "the last answer" "$(many runaway labelled 20000)" "is short of memory"
refuses "in the namespace runaway" k create configmap refused
refuses "is short of memory" k annotate namespace runaway "large=$(printf '%05000d' 0)"
k annotate namespace runaway small=yes
eventually_equal 20 True node_condition 6 MemoryShort
contains metrics "$(metrics)" 'coracle_node_problem{condition="MemoryShort"} 1'
contains metrics "$(metrics)" 'coracle_memory_used_bytes{component="index"}'
eventually 20 prints "short of memory" k get events --field-selector involvedObject.kind=Node
k delete namespace runaway --wait=false
eventually_equal 60 False node_condition 6 MemoryShort
k create configmap accepted
k wait --for=delete namespace/runaway --timeout 120s

# Another process of the daemon's cgroup takes its memory, and the kernel prefers the daemon.
kill_for_memory() {
  local group=/sys/fs/cgroup/$CGROUP_PARENT-cap6
  [ ! -d /sys/fs/cgroup/memory ] || group=/sys/fs/cgroup/memory/${group##*/}
  host 6 sh -c "echo 1000 > /proc/$(daemon_pid 6)/oom_score_adj"
  (echo 0 > "$group/cgroup.procs"; exec python3 -c 'taken = b"x" * (100 << 20)') || true
  eventually 10 daemon_gone 6
}
k create namespace cause
k create -f - <<< '{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.example.com},
  spec: {group: example.com, scope: Namespaced, names: {plural: widgets, kind: Widget},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}'
k wait --for condition=Established crd/widgets.example.com
many cause widget 300
kill_for_memory
start
contains metrics "$(metrics)" 'coracle_node_problem{condition="ControllersPaused"} 0'
kill_for_memory
start
eventually_equal 20 True node_condition 6 ControllersPaused
contains "the message" "$(node_condition 6 ControllersPaused message)" "300 widgets.example.com, 300 of them in the namespace cause"
k create deployment waiting --image coracle.local/demo:1
sleep 2
equal ReplicaSets "$(k get replicasets -o name)" ""
k delete --raw /apis/example.com/v1/namespaces/cause/widgets > /dev/null
eventually_equal 40 False node_condition 6 ControllersPaused
eventually 20 prints waiting k get replicasets -o name
