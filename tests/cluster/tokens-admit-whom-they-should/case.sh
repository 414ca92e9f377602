# SPDX-License-Identifier: GPL-2.0-or-later
last=${AGENTS##* }
# join VERB TOKEN [:PORT]: as a stranger on the last agent's host; a device that is admitted would not come back
join() {
  host "$last" timeout 10 "$CORACLE" "$1" --join "$(url_host 1)${3:-}" --token "$2" --node-name stranger --data-dir "$WORK/stranger" \
    --run-dir /run/stranger --pid-file /run/stranger.pid --shim "$BUILD_DIR/coracle-shim" --cgroup-parent stranger
}
token() { host 1 "$CORACLE" token "$@" --data-dir "$WORK/h1/data" --kubeconfig "$WORK/h1/kubeconfig"; }
rm -rf "$WORK/stranger"

refuses "not a join token" join agent nonsense
refuses "does not know the token" join agent aaaaaa.0123456789abcdef
refuses "is not the API of a Coracle server" join agent aaaaaa.0123456789abcdef :10250
good=$(token create --ttl 1h)
id=$(echo "$good" | cut -d. -f3)
refuses "does not know the token" join agent "${good%?????}zzzzz"
refuses "does not match the CA hash" join agent "C1.aaaaaaaaaaaaaaaaaaaaaaaaaa.${good#C1.*.}"
refuses "valid for agents only" join server "$good"
contains "list" "$(token list)" "$id"
token revoke "$id" > /dev/null
refuses "ask on one of the servers" on "$last" member list
refuses "is an agent; run this command on a server" host "$last" "$CORACLE" kubeconfig --data-dir "$WORK/h$last/data"
refuses "is an agent; run this command on a server" host "$last" "$CORACLE" token create --data-dir "$WORK/h$last/data"
refuses "does not know the token" join agent "$good"
lacks "list" "$(token list)" "$id"
refuses "no such token" token revoke "$id"
short=$(token create --ttl 1s)
sleep 1.2
refuses "HTTP status 401" join agent "$short"  # expired, or already cleaned up
refuses "has not joined a cluster yet" host "$last" "$CORACLE" agent --data-dir "$WORK/stranger" --run-dir /run/stranger --pid-file /run/stranger.pid

# Devices that were flashed with one name: the second does not drive out the first, nor forget that it was told to join.
own_hosts 9
server_token=$(token create --role server)
options=$(common_options 9)
name=${AGENTS%% *}
# shellcheck disable=SC2086
for role in agent server; do
  refuses "runs at $(address "$name")" host 9 "$CORACLE" $role $options --join "$(address 1)" --token "$server_token" --node-name "h$name"
done
start_server 9
eventually 10 test -s "$WORK/h9/kubeconfig"
stop_daemon 9
# shellcheck disable=SC2086
rejoin() { host 9 timeout 20 "$CORACLE" server $options --join "$(address 1)" --token "$1"; }
refuses "is for a different cluster than this device" rejoin "$server_token"
refuses "has a cluster of its own" rejoin "${server_token#C1.*.}"

# A device that is refused after all has not used its token: no server could reach this one, and the other has no room.
once=$(token create --role server --uses 1)
uses() { token list | grep "$(echo "$once" | cut -d. -f3)"; }
before=$(uses)
new_key() { openssl ecparam -name prime256v1 -genkey -noout | openssl ec -pubout 2> /dev/null | sed 's/$/\\n/' | tr -d '\n'; }
key=$(new_key)
ask() {  # ask ROLE KEY: as the stranger does, but nothing is kept of the answer
  curl -ks --max-time 120 -H "Authorization: Bearer $once" "https://$(url_host 1):6443/coracle/v1/join" -d @- << END
{"release": "$("$CORACLE" version | cut -d' ' -f2)", "role": "$1", "nodeName": "stranger", "peerAddress": "127.0.0.1:6444", "publicKey": "$2"}
END
}
contains "refusal" "$(ask server "$key")" 'no address that other servers can reach'
mkdir "$WORK/h9/small"
host 9 mount -t tmpfs -o size=8m tmpfs "$WORK/h9/small"
refuses "MiB; a server needs 12" host 9 timeout 20 "$CORACLE" server --node-name h9 --data-dir "$WORK/h9/small" \
  --run-dir /run/small --pid-file /run/small.pid --join "$(address 1)" --token "$once"
equal "uses left" "$(uses)" "$before"

# Power that fails at any moment of joining costs a device nothing: it asks again with the same key, and counts once.
contains "first answer" "$(ask agent "$key")" '"certificate"'
contains "the same again" "$(ask agent "$key")" '"certificate"'
contains "another device" "$(ask agent "$(new_key)")" 'has reached its use limit'
# Devices that are switched on together are let in, or asked to come again: none is refused for good.
once=$(token create --uses 24)
for _ in $(seq 24); do new_key; echo; done > "$WORK/keys"
while read -r key; do ask agent "$key" > "$(mktemp "$WORK/answer.XXXX")" & done < "$WORK/keys"
wait
equal "refused" "$(grep -L '"certificate"\|too many concurrent join requests' "$WORK"/answer.*)" ""
ks 1 delete node stranger
for _ in 1 2 3 4; do
  rm -rf "$WORK/h9/data"
  once=$(token create --uses 1)
  # shellcheck disable=SC2086
  host 9 timeout -s KILL "0.0$((RANDOM % 90 + 10))" "$CORACLE" agent $options --join "$(address 1)" --token "$once" || true
  start_agent 9 --join "$(address 1)" --token "$once"
  eventually 3 test -s "$WORK/h9/data/agent.json"
  kill_daemon 9
done
ks 1 delete node h9
# A card that is copied before it has joined gives its key to no device of another name.
rm -rf "$WORK/h9/data"
for name in h9 h9 other; do
  # shellcheck disable=SC2086
  host 9 timeout 0.5 "$CORACLE" agent $options --node-name $name --join 127.0.0.1 --token "$once" || true
  sed 1d "$WORK/h9/data/joining.key" | sha256sum
done | uniq | wc -l > "$WORK/keys"
equal "keys of two names" "$(cat "$WORK/keys")" 2

# Nothing of all that reached a log.
for n in $SERVERS; do
  lacks "log of h$n" "$(cat "$WORK/h$n/log")" "${good##*.}"
done
refuses "NotFound" ks 1 get node stranger
