# SPDX-License-Identifier: GPL-2.0-or-later
# A cluster of its own whose certificates live for half a minute. All are renewed under load, and no connection breaks.
# Who was off for longer than its certificate lived comes back by itself, as after two years with the usual ones.
SERVERS="6 7 8"
# shellcheck disable=SC2086
own_hosts $SERVERS 9
life="--certificate-life 30s"
# shellcheck disable=SC2086
start_server 6 $life
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
host 6 "$CORACLE" kubeconfig --data-dir "$WORK/h6/data" > "$WORK/lasting"  # for people: a year
export KUBECONFIG=$WORK/lasting
# shellcheck disable=SC2086
for n in 7 8; do start_server "$n" --join "$(address 6)" --token "$(token_on 6 create --role server)" $life; done
start_agent 9 --join "$(address 6)" --token "$(token_on 6 create --role agent)"
for n in $SERVERS; do eventually 20 is_ready "$n"; done
eventually 20 nodes_ready 6 4
ks 6 create namespace "$NS" > /dev/null

term() { on "$1" status | sed -n 's/^term: //p'; }
certificate() { sha256sum "$WORK/h$1/data/pki/$2.crt" | cut -c1-64; }
renewed() { prints_other_than "$3" certificate "$1" "$2"; }
shown_by() {  # the certificate that a new connection meets
  host 9 python3 -c "import hashlib, ssl
print(hashlib.sha256(ssl.get_server_certificate(('$(address "$1")', 6443)).strip().encode()).hexdigest())"
}
in_file() { sed -n '/BEGIN/,/END/p' "$WORK/h$1/data/pki/server.crt" | python3 -c 'import hashlib, sys
print(hashlib.sha256(sys.stdin.read().strip().encode()).hexdigest())'; }
shows_its_own() { local shown; shown=$(shown_by "$1") && [ "$(in_file "$1")" = "$shown" ]; }
broken() { cat "$WORK"/h{6,7,8,9}/log | grep -c 'peer: connection lost\|no connection to a server' || true; }

"$KUBECTL" --server "https://$(url_host 7):6443" -n "$NS" get configmaps --watch-only -o name > "$WORK/$CASE.watch" &
watch=$!
start_writers
before_term=$(term 6) before_broken=$(broken)
declare -A first
for n in $SERVERS; do for which in server peer; do first[$n$which]=$(certificate "$n" $which); done; done
for n in $SERVERS; do
  for which in server peer; do eventually 40 renewed "$n" $which "${first[$n$which]}"; done
  eventually 5 shows_its_own "$n"
done
eventually 40 grep -q 'daemon: certificate renewed' "$WORK/h9/log"
equal "broken connections" "$(broken)" "$before_broken"
equal "term" "$(term 6)" "$before_term"

# Off for longer than the certificates live: a server that follows, and the agent.
away=8
[ "$(leader)" != 8 ] || away=6
stop_daemon $away
stop_daemon 9
sleep 32  # the first certificates have ended by now: whoever still needed them would fail
more_acknowledged 50 10
kill -0 $watch || fail "the watch was broken"
start_server $away
start_agent 9
eventually 20 is_ready $away
ks 7 -n kube-node-lease delete lease h9 > /dev/null
eventually 20 ks 7 -n kube-node-lease get lease h9  # the agent has written it again
kill $watch
stop_writers 18000

# Twenty-one years later an authority has certified itself anew, with the same key: what was signed before is valid under
# the new certificate, and what is signed now under the old one.
make_clock
jump 9 0
stop_daemon 9
rm -rf "$WORK/h9/data"
mkdir "$WORK/h9/data"
shifted start_server 9
eventually 10 test -s "$WORK/h9/data/pki/server.crt"
stop_daemon 9
cp -r "$WORK/h9/data/pki" "$WORK/h9/old"
jump 9 $((21 * 365 * 86400))
shifted start_server 9
eventually 10 grep -q 'cluster CA renewed' "$WORK/h9/log"
eventually 10 renewed 9 server "$(sha256sum "$WORK/h9/old/server.crt" | cut -c1-64)"
valid() { openssl verify -no_check_time -CAfile "$WORK/h9/$1/ca.crt" "$WORK/h9/$2/server.crt" > /dev/null || fail "$2 under $1"; }
valid data/pki old
valid old data/pki
