# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: ss tc
# An agent behind NAT stays reachable through every server, whatever happens to its connection.
. "$TOP/tests/cluster/nat.sh"
own_hosts 6 7
make_site 6 7
start_agent 7 --join "$(address 1)" --token "$(new_token agent)"
eventually 10 ks 1 -n "$NS" get serviceaccount default
web_pod 7
eventually 30 pod_is_ready 7
is_reached_by() { local n; for n; do [ "$(via "$n" logs on-h7 --limit-bytes=2)" = h7 ] || return 1; done; }
recovers() {  # recovers WHAT LIMIT_MS SERVER...
  local began; began=$(milliseconds)
  eventually 30 is_reached_by "${@:3}"
  timed "reached again after $1" $(($(milliseconds) - began)) "$2"
}
all_rss() { local n sum=0; for n in $SERVERS 7; do sum=$((sum + $(anonymous_rss "$n"))); done; echo $sum; }

# Readers that have stalled hold up neither memory nor other streams.
far=$(one_other_than "$(server_of 7)")
equal "a first large stream" "$(via "$far" exec on-h7 -- head -c 20000000 /dev/zero | wc -c)" 20000000
before=$(all_rss)
stalled=()
for _ in 1 2 3 4; do
  # shellcheck disable=SC2216
  via "$far" exec on-h7 -- cat /dev/zero | sleep 50 &
  stalled+=($!)
done
is_quiet() { local sent; sent=$(uplink_bytes 7); sleep 1; [ $(($(uplink_bytes 7) - sent)) -lt 5000 ]; }
eventually_equal 20 4 host 7 pgrep -cx cat
eventually 20 is_quiet
equal "a stream beside them" "$(via "$far" exec on-h7 -- head -c 5000000 /dev/zero | wc -c)" 5000000
grown=$(($(all_rss) - before))
echo "four stalled streams cost $grown KiB in all daemons"
[ -n "${ASAN_OPTIONS:-}" ] || [ "$grown" -lt 8192 ] || fail "the daemons grew by $grown KiB"
kill "${stalled[@]}"
# shellcheck disable=SC2046
host 7 kill $(host 7 pgrep -x cat) 2> /dev/null || true
eventually 20 is_quiet

# A stream that fills a slow uplink does not cost the agent its connection.
connections=$(grep -c "client: connected" "$WORK/h7/log")
slow 7 256kbit
equal "a stream over 256 kbit/s" "$(via "$far" exec on-h7 -- head -c 700000 /dev/zero | wc -c)" 700000
mend 7
equal "connections of the agent" "$(grep -c "client: connected" "$WORK/h7/log")" "$connections"

forget_mappings 6
# shellcheck disable=SC2086
recovers "the router forgot its mappings" 60000 $SERVERS
renumber 6 172.30.0.66
# shellcheck disable=SC2086
recovers "the public address changed" 60000 $SERVERS

holder=$(server_of 7)
kill_daemon "$holder"
# shellcheck disable=SC2046
recovers "its server was killed" 20000 $(other_than "$holder")
start_server "$holder"
settle
holder=$(server_of 7)
ip link set "p$holder" down  # or its kernel would still close the connections
crash "$holder"
# shellcheck disable=SC2046
recovers "its server lost power" 60000 $(other_than "$holder")
boot "$holder"
start_server "$holder"
settle
eventually 10 is_reached_by "$holder"
uid=$(ks 1 get node h7 -o 'jsonpath={.metadata.uid}')  # Other cases have left Events of their h7.
times_not_ready() { ks 1 get events --field-selector "involvedObject.uid=$uid,reason=NodeNotReady" -o name | wc -l; }
equal "times that the agent was NotReady" "$(times_not_ready)" 0

# A dead agent: commands fail instead of hanging, and its Node becomes NotReady.
crash 7
died=$(milliseconds)
for command in "logs on-h7" "exec on-h7 -- true" "port-forward on-h7 18701:8080" "get --raw /api/v1/nodes/h7/proxy/healthz"; do
  began=$(milliseconds)
  # shellcheck disable=SC2086
  refuses 'no tunnel to node "h7" answered' via 2 $command
  timed "the error of $command" $(($(milliseconds) - began)) 20000
done
is_lost() { ks 1 get node h7 --no-headers | grep NotReady; }
eventually 40 is_lost
timed "NotReady after the power cut" $(($(milliseconds) - died)) 92000
eventually_equal 10 1 times_not_ready
ks 1 -n "$NS" delete pods --all --force > /dev/null 2>&1
ks 1 delete node h7 > /dev/null
