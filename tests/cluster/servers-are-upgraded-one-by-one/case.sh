# SPDX-License-Identifier: GPL-2.0-or-later
# A cluster is upgraded under load to the next release, which has a newer protocol: the servers one by one, and the agent last.
SERVERS="6 7 8"
previous=$CORACLE
make_release "$WORK/next" 0.3.0 8
make_release "$WORK/first" 0.1.9 6
make_release "$WORK/later" 0.5.0 9
CORACLE=$WORK/next
contains "version" "$("$CORACLE" version)" "coracle 0.3.0 "
# shellcheck disable=SC2086
own_hosts $SERVERS 9
CORACLE=$previous start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
for n in 7 8; do CORACLE=$previous start_server "$n" --join "$(address 6)" --token "$(token_on 6 create --role server)"; done
CORACLE=$previous start_agent 9 --join "$(address 6)" --token "$(token_on 6 create --role agent)"
for n in $SERVERS; do eventually 20 is_ready "$n"; done
eventually 20 nodes_ready 6 4
ks 6 create namespace "$NS" > /dev/null

lease() { ks 6 -n kube-node-lease get lease "h$1" -o 'jsonpath={.metadata.resourceVersion}'; }
"$KUBECTL" --server "https://$(url_host 7):6443" get nodes --watch --no-headers > "$WORK/$CASE.nodes" 2> /dev/null &

start_writers
for n in $SERVERS; do
  stop_daemon "$n"
  start_server "$n"
  eventually 20 is_ready "$n"
  more_acknowledged 50 10
done
stop_daemon 9
start_agent 9
stop_writers 18000
eventually 20 nodes_ready 6 4
contains "nodes" "$(cat "$WORK/$CASE.nodes")" Ready
lacks "nodes" "$(cat "$WORK/$CASE.nodes")" "NotReady"
leases() { for each in $SERVERS 9; do lease "$each" || return; done; }
rest() { before=$(leases) && sleep 12 && [ "$(leases)" = "$before" ]; }
eventually 20 rest

# Who is too old or too new is told what to do, and nothing has changed.
join() {  # join PROGRAM: a further server, as a stranger on the agent's host
  host 9 timeout 10 "$1" server --join "$(address 6)" --token "$(token_on 6 create --role server)" --node-name stranger \
    --data-dir "$WORK/h9/stranger" --run-dir /run/stranger --pid-file /run/stranger.pid --shim "$BUILD_DIR/coracle-shim"
}
refuses 'a server of Coracle 0.2.0 cannot join a cluster of Coracle 0.3.0; upgrade the device first' join "$previous"
refuses 'a server of Coracle 0.5.0 cannot join a cluster of Coracle 0.3.0; upgrade the servers first' join "$WORK/later"
refuses 'upgrade the cluster to 0.2.0 first, or stop all devices and upgrade them together' join "$WORK/first"
equal "members" "$(on 6 member list | grep -c voter)" 3

# A member that fell back to the release before returns from the others.
stop_daemon 8
rm -r "$WORK/h8/data/store"
CORACLE=$previous start_server 8 --join "$(address 6)" --token "$(token_on 6 create --role server)"
eventually 30 is_ready 8
rm "$WORK"/{first,next,later}
