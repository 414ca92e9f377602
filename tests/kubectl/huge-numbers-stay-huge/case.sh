# SPDX-License-Identifier: GPL-2.0-or-later
# Numbers beyond 64 bits do not come round as small ones: not for scheduler or node, for a deadline or a quota.
pod() {  # pod NAME RESOURCES [MORE OF THE SPEC]: two containers that each have those
  local rest="image: coracle.local/demo:1, command: [sleep, '600'], resources: $2"
  kn create -f - <<< "apiVersion: v1
kind: Pod
metadata: {name: $1}
spec: {terminationGracePeriodSeconds: 1, containers: [{name: a, $rest}, {name: b, $rest}], ${3:-}}"
}
node=$(k get nodes -o 'jsonpath={.items[0].metadata.name}')
pod placed '{requests: {memory: 7Ei}}'
why() { kn get pod placed -o 'jsonpath={.status.conditions[*].message}' | grep 'Insufficient memory'; }
eventually 10 why
pod named '{requests: {memory: 7Ei}}' "nodeName: $node"
eventually_equal 10 OutOfmemory kn get pod named -o 'jsonpath={.status.reason}'
kn delete pods placed named

kn create -f - << 'YAML'
apiVersion: batch/v1
kind: Job
metadata: {name: patient}
spec:
  activeDeadlineSeconds: 9999999999
  template: {spec: {restartPolicy: Never, containers: [{name: c, image: coracle.local/demo:1, command: [sleep, "1"]}]}}
YAML
kn wait --for=condition=Complete job/patient --timeout=120s

boundless='{requests: {memory: 1Mi}, limits: {memory: 1Ei}}'
pod first "$boundless"
kn create quota memory --hard limits.memory=1Gi
counted() { kn get quota memory -o 'jsonpath={.status.used.*}' | grep .; }
eventually 10 counted
refuses 'exceeded quota: memory' pod small '{limits: {memory: 16Mi}}'
kn delete pod first
pod small '{limits: {memory: 16Mi}}'
refuses 'exceeded quota: memory' pod large '{requests: {memory: 1Mi}, limits: {memory: 1Gi}}'
refuses 'exceeded quota: memory' pod second "$boundless"
kn delete pod small
