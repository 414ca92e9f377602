# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# One small server makes all servers refuse new objects. When it returns with more memory, they accept them again at once.
own_hosts 6 7
SERVERS="6 7"
export KUBECONFIG=$WORK/h6/kubeconfig
start_server 6
eventually 20 is_ready 6
with_memory_cap $((48 << 20)) start_server 7 --join "$(address 6)" --token "$(token_on 6 create --role server)"
eventually 30 nodes_ready 6 2
k create namespace runaway
contains "the last answer" "$(python3 "$TOP/tests/cluster/many.py" "$(address 6)" runaway labelled 20000)" "server h7 is short of memory"
refuses "server h7 is short of memory" k create configmap refused
stop_daemon 7
start_server 7
# Unless h7 withdraws its shortage, h6 believes in it for 150 s.
eventually 60 k create configmap accepted
eventually_equal 20 False node_condition 7 MemoryShort
