# SPDX-License-Identifier: GPL-2.0-or-later
# The leader of a cluster of its own dies, and with it a third of the connections of 200 agents. All follow their watches
# again, no node is taken for lost, and no server keeps the memory that it took.
# needs: spare time (servers with a tenth of a core each lose their leaders by themselves)
SERVERS="6 7 8" count=200
# shellcheck disable=SC2086
own_hosts $SERVERS
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
for n in 7 8; do start_server "$n" --join "$(address 6)" --token "$(token_on 6 create --role server)"; done
for n in $SERVERS; do eventually 20 is_ready "$n"; done
ks 6 -n default create service clusterip herd --tcp=80 > /dev/null

said=$WORK/$CASE.herd
"$BUILD_DIR/coracle_herd" "$(token_on 6 create)" 0 $count $(for n in $SERVERS; do address "$n"; done) > "$said" 2>&1 &
herd=$!
now_ms() { echo $(($(date +%s%N) / 1000000)); }
mark() { ks "$1" -n default annotate service herd --overwrite "mark=$2"; }
begin=$(now_ms)
eventually 60 grep -q '^complete' "$said"
echo "$count agents have listed everything after $(($(now_ms) - begin)) ms"
eventually 30 nodes_ready 6 $((count + 3))
mark 6 1 > /dev/null
eventually 10 grep -q '^mark 1$' "$said"

old=$(leader) heirs=$(other_than "$(leader)")
declare -A before
for n in $heirs; do before[$n]=$(anonymous_rss "$n"); done
kill_daemon "$old"
begin=$(now_ms)
# shellcheck disable=SC2086
set -- $heirs
eventually 10 mark "$1" 2
eventually 15 grep -q '^mark 2$' "$said"
taken=$(($(now_ms) - begin))
echo "$count agents follow again $taken ms after the leader died"
start_server "$old"
eventually 20 is_ready "$old"
sleep 42  # a new leader gives every node its full grace: only now could one be missed
equal "nodes taken for lost" "$(ks "$1" get nodes --no-headers | sed -n /NotReady/p)" ""
for n in $heirs; do
  grown=$(($(anonymous_rss "$n") - before[$n]))
  echo "h$n: $grown KiB more for a third of them"
  [ $grown -lt 6144 ] || fail "h$n has grown by $grown KiB"
done
timed "following the new leader" $taken 40000
kill $herd
