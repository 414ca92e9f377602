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
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data" > /dev/null
k create deployment web --image coracle.local/demo:1 -- sleep 999
k rollout status deployment web --timeout 60s
k create namespace runaway
contains "the last answer" "$(many runaway labelled 20000)" "is short of memory"
refuses "in the namespace runaway" k create configmap refused
refuses "is short of memory" k annotate namespace runaway "large=$(printf '%05000d' 0)"
k annotate namespace runaway small=yes
refuses "is short of memory" k label pods -l app=web indexed=yes
refuses "is short of memory" k patch "$(k get pods -l app=web -o name)" --subresource status -p '{"metadata": {"labels": {"a": "b"}}}'
refuses "is short of memory" k create -f - <<< '{apiVersion: v1, kind: Event, involvedObject: {namespace: default},
  metadata: {name: owned, ownerReferences: [{apiVersion: v1, kind: Node, name: h6, uid: u}]}}'
# A running application heals, but does not grow. Devices can join.
k delete pods -l app=web --grace-period 1
k wait --for condition=Ready pods -l app=web --timeout 60s
k scale deployment web --replicas 2
eventually 20 prints "short of memory" k get replicasets -o yaml
k delete deployment web
token_on 6 create --role agent > /dev/null
eventually_equal 20 True node_condition 6 MemoryShort
contains metrics "$(metrics)" 'coracle_node_problem{condition="MemoryShort"} 1'
contains metrics "$(metrics)" 'coracle_memory_used_bytes{component="index"}'
eventually 20 prints "short of memory" k get events --field-selector involvedObject.kind=Node
k delete namespace runaway --wait=false
eventually_equal 60 False node_condition 6 MemoryShort
k create configmap accepted
k wait --for=delete namespace/runaway --timeout 120s

k create namespace cause
k create -f - <<< '{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.example.com},
  spec: {group: example.com, scope: Namespaced, names: {plural: widgets, kind: Widget},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}'
k wait --for condition=Established crd/widgets.example.com
many cause widget 1000
kill_for_memory 6
start
contains metrics "$(metrics)" 'coracle_node_problem{condition="ControllersPaused"} 0'
kill_for_memory 6
start
eventually_equal 20 True node_condition 6 ControllersPaused
contains "the message" "$(node_condition 6 ControllersPaused message)" "1000 widgets.example.com, 1000 of them in the namespace cause"
k create deployment waiting --image coracle.local/demo:1
sleep 2
equal ReplicaSets "$(k get replicasets -o name)" ""
k delete --raw /apis/example.com/v1/namespaces/cause/widgets > /dev/null
eventually_equal 40 False node_condition 6 ControllersPaused
eventually 20 prints waiting k get replicasets -o name
