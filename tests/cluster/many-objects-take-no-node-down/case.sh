# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Three servers and an agent with 64 MiB each serve an application beside MANY Pods that fit nowhere, Pods that pile up on the
# agent, Indexed Jobs and owned ConfigMaps. Then the site loses power, and an administrator cleans up with kubectl.
. "$TOP/tests/cluster/backups.sh"
MANY=${MANY:-3000}
patience=$((60 + MANY / 100))
own_hosts 6 7 8 9
SERVERS="6 7 8"
capped() { with_memory_cap $((64 << 20)) "$@"; }
many() { python3 "$TOP/tests/cluster/many.py" "$(address "$1")" "${@:2}"; }
is_served() { host 9 curl -sf --max-time 2 "http://$web/"; }
has_none() { local names; names=$(k get --raw "$1") && [[ $names == *'"items":[]'* ]]; }
expect_all_alive() { for n in 6 7 8 9; do daemon_alive $n || fail "the daemon of h$n has died"; done; }

for n in 6 7 8 9; do host $n "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" > /dev/null; done
capped start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
for n in 7 8; do capped start_server $n --join "$(address 6)" --token "$(token_on 6 create --role server)"; done
capped start_agent 9 --join "$(address 6)" --token "$(token_on 6 create --role agent)"
eventually 30 nodes_ready 6 4
k create deployment web --image coracle.local/demo:1 --replicas 2 -- sh -c 'echo hello > /tmp/index.html; exec httpd -f -p 8080 -h /tmp'
k expose deployment web --port 80 --target-port 8080
web=$(k get service web -o 'jsonpath={.spec.clusterIP}')
[[ $web != *:* ]] || web=[$web]
eventually 30 is_served

for name in pending bound owned jobs; do k create namespace $name; done
k -n owned create configmap owner
for name in a b c d e f; do
  k -n jobs create -f - <<< "{apiVersion: batch/v1, kind: Job, metadata: {name: $name}, spec: {completionMode: Indexed,
    completions: 2000, parallelism: $((MANY / 10 < 2000 ? MANY / 10 : 2000)), template: {spec: {restartPolicy: Never,
    nodeSelector: {camera: 'yes'}, containers: [{name: main, image: 'coracle.local/demo:1'}]}}}}"
done
many 6 pending pending "$MANY" &
writers=($!)
many 7 owned owned "$MANY" "$(k -n owned get configmap owner -o 'jsonpath={.metadata.uid}')" &
writers+=($!)
many 8 bound bound $((MANY / 5)) h9
for writer in "${writers[@]}"; do wait "$writer"; done
expect_all_alive
is_served

for n in 6 7 8 9; do crash $n; done
for n in 6 7 8 9; do boot $n; done
for n in 6 7 8; do capped start_server $n; done
capped start_agent 9
eventually 60 is_served
eventually 60 is_ready 6
eventually 60 k create deployment small --image coracle.local/demo:1 -- sleep 999
k rollout status deployment small --timeout 60s
eventually $patience has_none '/api/v1/namespaces/bound/pods?fieldSelector=status.phase%3DPending&limit=1'

k -n owned delete configmap owner
k delete namespace pending bound jobs --wait=false
eventually $patience has_none '/api/v1/namespaces/owned/configmaps?fieldSelector=metadata.name!%3Dkube-root-ca.crt&limit=1'
eventually_equal $patience "" k get namespace pending bound jobs --ignore-not-found -o name
expect_all_alive
is_served
for n in 6 7 8 9; do host $n grep VmHWM "/proc/$(daemon_pid $n)/status"; done
