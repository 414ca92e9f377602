# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Each command of a probe has a process of the runtime beside it. Sixty slow ones wait for each other, without failing,
# and leave room for the probe of another namespace.
own_hosts 6
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data" > /dev/null
with_memory_cap $((64 << 20)) start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
deploy() {  # deploy NAMESPACE REPLICAS SECONDS
  local probe="{exec: {command: [sleep, '$3']}, periodSeconds: 1, timeoutSeconds: 600, failureThreshold: 1}"
  k create namespace "$1"
  k -n "$1" create -f - <<< "{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {replicas: $2, selector: {matchLabels: {a: b}},
    template: {metadata: {labels: {a: b}}, spec: {terminationGracePeriodSeconds: 0, containers: [{name: main, image: 'coracle.local/demo:1',
    command: [sleep, '999'], readinessProbe: $probe, livenessProbe: $probe}]}}}}"
}
running() { k -n slow get pods --field-selector status.phase=Running -o name | wc -l; }
commands() { host 6 pgrep -cf '^sleep 500'; }
used() { k get --raw /metrics | sed -n 's/^coracle_memory_used_bytes{component="children"} //p'; }

deploy slow 30 500
eventually_equal 60 30 running
deploy quick 1 0
k -n quick rollout status deployment a --timeout 60s
[ "$(commands)" -le 8 ] || fail "$(commands) commands run at once"
[ "$(used)" -gt 0 ] || fail "the commands are not counted"
equal "failed probes" "$(k -n slow get events --field-selector reason=Unhealthy -o name)" ""
