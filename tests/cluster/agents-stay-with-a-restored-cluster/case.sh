# SPDX-License-Identifier: GPL-2.0-or-later
# A server with the store from before the backup was restored still answers, and knows the agents. They leave it.
own_hosts 6 7 8
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
start_agent 8 --join "$(address 6)" --token "$(token_on 6 create)"
eventually 20 nodes_ready 6 2
host 6 "$CORACLE" backup "$WORK/h6/state.backup" --run-dir /run/coracle
stop_daemon 6
rm -rf "$WORK/h7/data"
cp -a "$WORK/h6/data" "$WORK/h7/data"
rm -r "$WORK/h6/data/store"
host 6 "$CORACLE" restore "$WORK/h6/state.backup" --data-dir "$WORK/h6/data" --node-name h6

# Its last word about servers: a neighbour that was asked for help may answer after that.
serves() { grep client: "$WORK/h8/log" | tail -n 1 | grep -qF "connected server=$(url_host "$1"):"; }
start_server 6
eventually 20 serves 6
# It has heard of something that only this cluster knows.
ks 6 run later --image=coracle.local/none:1 --overrides='{"spec": {"nodeName": "h8"}}'
heard() { ks 6 get pod later -o 'jsonpath={.status.containerStatuses[0].state.waiting.reason}' | grep -q Pull; }
eventually 20 heard
kill_daemon 6
start_server 7
eventually 20 serves 7
start_server 6
eventually 30 serves 6
contains "why" "$(cat "$WORK/h8/log")" "of the cluster before a backup was restored"
