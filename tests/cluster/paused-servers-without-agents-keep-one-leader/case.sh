# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server without an agent has no Node that could show its pause. Two such servers do not pass the lead back and forth,
# and give it to a third that can run the controllers.
own_hosts 6 7 8
SERVERS="6 7 8"
export KUBECONFIG=$WORK/h6/kubeconfig
start_capped() { with_memory_cap $((64 << 20)) start_server "$@" --disable-agent; eventually 30 is_ready "$1"; }
transfers() { cat "$WORK"/h[67]/log | grep -c "transferring leadership" || true; }
published_pauses() { k get configmaps -n kube-system -o json | grep -c 'paused\\":true'; }
start_capped 6
for n in 7 8; do start_capped $n --join "$(address 6)" --token "$(token_on 6 create --role server)"; done
eventually_equal 30 3 voters_by 6
for n in 6 6 7 7; do
  kill_for_memory $n
  start_capped $n
done
eventually_equal 30 2 published_pauses
stop_daemon 8
eventually 20 k create configmap written
before=$(transfers)
sleep 15  # A server tries a transfer every 10 s.
equal "the transfers" "$(transfers)" "$before"
start_capped 8
eventually_equal 60 8 leader_by 6
