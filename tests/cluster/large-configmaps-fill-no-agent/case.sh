# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A Pod names more ConfigMaps than its agent has memory. Only Pods that need one too many wait, and they start when there is space.
own_hosts 6 7
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
with_memory_cap $((64 << 20)) start_agent 7 --join "$(address 6)" --token "$(token_on 6 create)"
eventually 20 nodes_ready 6 2
host 7 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h7/data" --run-dir /run/coracle
run_with() {  # run_with POD CONFIGMAP...
  local name variables=
  for name in "${@:2}"; do variables+="{name: $name, valueFrom: {configMapKeyRef: {name: $name, key: small}}},"; done
  ks 6 create -f - <<< "---
{apiVersion: v1, kind: Pod, metadata: {name: $1}, spec: {nodeName: h7, terminationGracePeriodSeconds: 0,
  containers: [{name: a, image: 'coracle.local/demo:1', command: [sleep, '9999'], env: [$variables]}]}}"
}
waits_for_memory() { [[ $(ks 6 get pod "$1" -o 'jsonpath={..waiting.message}') = *"8 MiB for one namespace"* ]]; }
is_running() { [ "$(ks 6 get pod "$1" -o 'jsonpath={.status.phase}')" = Running ]; }

large=$(head -c 1000000 /dev/zero | tr '\0' a)
for name in m{10..79} late; do
  ks 6 create --raw /api/v1/namespaces/default/configmaps -f - > /dev/null \
    <<< "{\"metadata\":{\"name\":\"$name\"},\"data\":{\"small\":\"a\",\"large\":\"$large\"}}"
done
ks 6 create configmap small --from-literal small=a
eventually 20 ks 6 get serviceaccount default
run_with greedy m{10..79}
eventually 20 waits_for_memory greedy
run_with modest small
run_with late late
eventually 20 is_running modest
eventually 20 waits_for_memory late
ks 6 delete pod greedy
eventually 20 is_running late
daemon_alive 7
