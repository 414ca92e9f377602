# SPDX-License-Identifier: GPL-2.0-or-later
stop_server
trap 'kn delete pods --all --force; k delete nodes -l paper; stop_server; start_server; k label node node-1 example.com/can-bus- topology.kubernetes.io/zone-' EXIT
CORACLE_NODE_LABEL=example.com/can-bus=true,topology.kubernetes.io/zone=roof CORACLE_SCHEDULER_PROFILE=packed=MostAllocated start_server
eventually_equal 5 node/node-1 k get nodes -l topology.kubernetes.io/zone=roof -o name
paper busy east
paper empty east
renew_leases busy empty
eventually_equal 5 '' k get nodes -l paper -o 'jsonpath={..taints}'
lands() {  # lands NODE POD SPEC REQUESTS
  kn create -f - << Y
apiVersion: v1
kind: Pod
metadata: {name: $2}
spec: {$3, containers: [{name: main, image: "coracle.local/demo:1", resources: {requests: {${4:-}}}}]}
Y
  eventually_equal 5 "$1" kn get pod "$2" -o 'jsonpath={.spec.nodeName}'
}
lands node-1 driver 'nodeSelector: {example.com/can-bus: "true"}'
lands busy load 'nodeName: busy' 'cpu: 4, memory: 4Gi'
equal 'who names its node knows its zone' "$(kn get pods -l topology.kubernetes.io/zone=east -o name)" pod/load
lands empty spread 'nodeSelector: {paper: "yes"}' 'cpu: 1, memory: 1Gi'
lands busy packed 'nodeSelector: {paper: "yes"}, schedulerName: packed' 'cpu: 1, memory: 1Gi'
