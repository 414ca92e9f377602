# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Commands of hooks wait for each other, and each gets its whole grace period. Commands of kubectl exec are limited.
own_hosts 6
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data" > /dev/null
with_memory_cap $((64 << 20)) start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
marks=$WORK/h6/marks
mkdir "$marks"
hook() { echo "{exec: {command: [sh, -c, 'echo + >> /marks/$1; sleep 4; echo - >> /marks/$1']}}"; }
most_at_once() { awk '{ running += $1 == "+" ? 1 : -1; if (running > most) most = running } END { print most }' "$marks/$1"; }
k create -f - <<< "{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: 20, selector: {matchLabels: {a: b}},
  template: {metadata: {labels: {a: b}}, spec: {terminationGracePeriodSeconds: 10, volumes: [{name: marks, hostPath: {path: '$marks'}}],
  containers: [{name: main, image: 'coracle.local/demo:1', command: [sh, -c, 'trap exit TERM; sleep 999 & wait'],
  volumeMounts: [{name: marks, mountPath: /marks}], lifecycle: {postStart: $(hook start), preStop: $(hook stop)}},
  {name: peer, image: 'coracle.local/demo:1', command: [sh, -c, 'trap \"echo \$HOSTNAME >> /marks/peers; exit\" TERM; sleep 999 & wait'],
  volumeMounts: [{name: marks, mountPath: /marks}]}]}}}}"
k rollout status deployment a --timeout 120s

commands() { host 6 pgrep -cf '^sleep 777'; }
clients=()
for _ in $(seq 16); do
  "$KUBECTL" exec deployment/a -- sleep 777 &
  clients+=($!)
done
eventually_equal 60 16 commands
refuses "commands of kubectl exec" k exec deployment/a -- true
kill "${clients[@]}"
wait "${clients[@]}" || true
eventually 10 k exec deployment/a -- true
equal "commands that outlive their clients" "$(commands)" 16

# The other containers of a Pod wait with the hook.
k delete deployment a --cascade=foreground --wait=false
eventually 60 grep -q -- - "$marks/stop"
peers=$(wc -l < "$marks/peers")
[ "$peers" -le $(($(grep -c + "$marks/stop") + 8)) ] || fail "$peers Pods have begun to end before their hooks"
k wait --for delete deployment/a --timeout 120s
for phase in start stop; do
  equal "$phase hooks that ended" "$(grep -c -- - "$marks/$phase")" 20
  [ "$(most_at_once $phase)" -le 8 ] || fail "$(most_at_once $phase) $phase hooks ran at once"
done
