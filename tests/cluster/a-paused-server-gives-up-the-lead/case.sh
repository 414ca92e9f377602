# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server that was killed for memory twice runs no controllers. If it wins an election, another server must take over,
# even one without an agent.
own_hosts 6 7 8
SERVERS="6 7 8"
export KUBECONFIG=$WORK/h6/kubeconfig
start_capped() { with_memory_cap $((64 << 20)) start_server 6; eventually 20 is_ready 6; }
has_replica_set() { [ -n "$(k get replicasets -o name)" ]; }
start_capped
start_server 7 --disable-agent --join "$(address 6)" --token "$(token_on 6 create --role server)"
start_server 8 --join "$(address 6)" --token "$(token_on 6 create --role server)"
eventually_equal 30 3 voters_by 6
eventually 30 nodes_ready 6 2
for _ in 1 2; do
  kill_for_memory 6
  start_capped
done
eventually_equal 20 True node_condition 6 ControllersPaused
contains "the message" "$(node_condition 6 ControllersPaused message)" "look for other processes"

# Of the two servers that run afterwards, only h6 has the newest entry, so it wins.
stop_daemon 7
eventually 20 k create configmap newest
stop_daemon 8
start_server 7 --disable-agent
eventually 20 k create deployment web --image coracle.local/demo:1
eventually 30 has_replica_set
equal "the leader" "$(leader_by 6)" 7
