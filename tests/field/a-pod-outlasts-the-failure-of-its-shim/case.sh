# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A killed shim costs each container one restart. A shim that hangs does not keep a deleted Pod from ending, nor one past its deadline.
agent=${AGENTS##* }
kv() { "$KUBECTL" --server "https://$(url_host "${SERVERS##* }"):6443" -n "$NS" "$@"; }
field() { kv get pod sleeper -o "jsonpath={$1}"; }
signal_shim() {
  host "$agent" kill "-$1" "$(host "$agent" cut -d' ' -f1 "$WORK/h$agent/data/pods/$(field .metadata.uid)/sandbox/shim")"
}
has_restarted() { [ "$(field '.status.containerStatuses[0].restartCount')" != 0 ] && kv exec sleeper -- true; }
start_pod() {
  kv run sleeper --image=coracle.local/demo:1 --overrides "{\"spec\": {\"nodeName\": \"h$agent\", \"terminationGracePeriodSeconds\": 1}}" \
    -- sleep 86399
  kv wait --for=condition=Ready pod/sleeper --timeout=60s
}
containers() { processes '^sleep 86399' | wc -l; }

host "$agent" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$agent/data" --run-dir /run/coracle > /dev/null
start_pod

signal_shim KILL
eventually 90 has_restarted
kv wait --for=condition=Ready pod/sleeper --timeout=60s
equal "the restart count" "$(field '.status.containerStatuses[0].restartCount')" 1
equal "running containers" "$(containers)" 1

signal_shim STOP
kv delete pod sleeper --timeout=120s
equal "containers after the deletion" "$(containers)" 0

start_pod
signal_shim STOP
kv patch pod sleeper --patch '{"spec": {"activeDeadlineSeconds": 1}}'
kv wait --for=jsonpath='{.status.phase}'=Failed pod/sleeper --timeout=120s
equal "containers after the deadline" "$(containers)" 0
