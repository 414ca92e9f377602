# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A new agent knows only the server that it joins. If that one is full, it must learn of another and use that.
SERVERS="6 7"
own_hosts 6 7 8
start_server 6 --memory-budget 16Mi
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
agents_of() { ks "$1" get --raw /metrics | sed -n 's/^coracle_connected_agents //p'; }
equal "agents of a new server" "$(agents_of 6)" 0
token=$(token_on 6 create)
"$BUILD_DIR/coracle_herd" "$token" 0 82 "$(address 6)" > "$WORK/$CASE.herd" 2>&1 &
herd=$!
eventually 60 grep -q '^complete' "$WORK/$CASE.herd"
start_server 7 --join "$(address 6)" --token "$(token_on 6 create --role server)"
eventually 20 is_ready 7
eventually_equal 10 82 agents_of 6

start_agent 8 --join "$(address 6)" --token "$token"
eventually_equal 30 True node_condition 8 Ready
grep -q 'limit of 82 agents' "$WORK/h8/log" || fail "the agent does not say why it left"
equal "agents of the other server" "$(agents_of 7)" 1
kill $herd
