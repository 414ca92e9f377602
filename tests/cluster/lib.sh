# SPDX-License-Identifier: GPL-2.0-or-later
# Sourced by run.sh behind tests/kubectl/lib.sh and hosts.sh: servers, agents and what is asked of them.

ALL_FAMILIES=(--cluster-cidr "$(either 10.42.0.0/16, '')fd42::/48" --service-cidr "$(either 10.43.0.0/16, '')fd43::/112")
OTHER_DNS=$(either 10.77.0.10 fd77::10)
OTHER_SERVICES=(--service-cidr "$(either 10.77.0.0/16 fd77::/112)" --cluster-dns "$OTHER_DNS")

common_options() {  # common_options N
  echo --data-dir "$WORK/h$1/data" --run-dir /run/coracle --pid-file "$WORK/h$1/coracle.pid" --node-name "h$1" \
    --cgroup-parent "$CGROUP_PARENT-h$1" --shim "$BUILD_DIR/coracle-shim" \
    --log-level "${LOG_LEVEL:-info}"
}
run_daemon() {  # run_daemon N VERB OPTIONS...: in the background, as an init system would
  local n=$1; shift
  rm -f "$WORK/h$n/coracle.pid"
  host "$n" "$CORACLE" "$@" < /dev/null >> "$WORK/h$n/log" 2>&1 &
  disown $!
  eventually 5 test -s "$WORK/h$n/coracle.pid"
}
# make_release FILE VERSION PROTOCOL: this program as another release, by writing over src/config/release.cc's words
make_release() {
  python3 - "$CORACLE" "$@" << 'END'
import os, sys
program, out, version, protocol = sys.argv[1:]
data = bytearray(open(program, "rb").read())
at = data.index(b"coracle-release\0") + 16
data[at:at + 16] = version.encode().ljust(15, b"\0") + bytes([int(protocol)])
open(out, "wb").write(data)
os.chmod(out, 0o755)
END
}
# A clock that can be set for one daemon: make_clock once, jump N SECONDS at any time, shifted start_server N.
make_clock() { g++ -shared -fPIC -o "$WORK/shifted.so" "$TOP/tests/cluster/shifted_clock.cc"; }
jump() { printf '%-12s' "$2" | dd of="$WORK/h$1/shift" conv=notrunc status=none; }
shifted() { CLOCK_SHIFT=$WORK/h$2/shift LD_PRELOAD=$WORK/shifted.so "$@"; }
# start_server N [OPTIONS...]; later starts need no options
start_server() {
  local n=$1; shift
  # Without a range, the first server would wait for an IPv4 address.
  [[ ${FAMILY:-4} != 6 || $* == *--join* || -e $WORK/h$n/data/store ]] || local -x CORACLE_CLUSTER_CIDR=fd42::/48
  # shellcheck disable=SC2046
  run_daemon "$n" server $(common_options "$n") --write-kubeconfig "$WORK/h$n/kubeconfig" "$@"
}
start_agent() {
  local n=$1; shift
  # shellcheck disable=SC2046
  run_daemon "$n" agent $(common_options "$n") "$@"
}
with_memory_cap() {  # with_memory_cap BYTES start_server|start_agent N [OPTIONS...]
  local group=/sys/fs/cgroup/$CGROUP_PARENT-cap$3 limit=memory.max
  [ ! -d /sys/fs/cgroup/memory ] || group=/sys/fs/cgroup/memory/${group##*/} limit=memory.limit_in_bytes
  mkdir -p "$group"
  echo "$1" > "$group/$limit"
  for limit in memory.swappiness memory.swap.max; do [ ! -e "$group/$limit" ] || echo 0 > "$group/$limit"; done
  printf '#!/bin/sh\necho 0 > "%s/cgroup.procs" && exec "%s" "$@"\n' "$group" "$CORACLE" > "$WORK/h$3/capped"
  chmod +x "$WORK/h$3/capped"
  CORACLE=$WORK/h$3/capped "${@:2}"
}
# Another process of the capped daemon's cgroup takes its memory, and the kernel prefers the daemon.
kill_for_memory() {  # kill_for_memory N
  local group=/sys/fs/cgroup/$CGROUP_PARENT-cap$1
  [ ! -d /sys/fs/cgroup/memory ] || group=/sys/fs/cgroup/memory/${group##*/}
  host "$1" sh -c "echo 1000 > /proc/$(daemon_pid "$1")/oom_score_adj"
  (echo 0 > "$group/cgroup.procs"; exec python3 -c 'taken = b"x" * (100 << 20)') || true
  eventually 10 daemon_gone "$1"
}
new_token() { token_on 1 create --role "$1"; }  # new_token ROLE: made on server 1
token_on() {  # token_on N create|list|revoke ...: on server N
  local n=$1; shift
  host "$n" "$CORACLE" token "$@" --data-dir "$WORK/h$n/data" --kubeconfig "$WORK/h$n/kubeconfig"
}
on() {  # on N COMMAND...: coracle's own command on server N
  local n=$1; shift
  host "$n" "$CORACLE" "$@" --data-dir "$WORK/h$n/data" --run-dir /run/coracle --kubeconfig "$WORK/h$n/kubeconfig"
}

# ks N ...: kubectl against server N, with what server 1 gave to its administrator
ks() { local n=$1; shift; "$KUBECTL" --server "https://$(url_host "$n"):6443" --request-timeout=10s "$@"; }
is_ready() { ks "$1" get --raw /readyz; }
nodes_ready() { [ "$(ks "$1" get nodes --no-headers | grep -cw Ready)" = "$2" ]; }
node_condition() { k get node "h$1" -o "jsonpath={.status.conditions[?(@.type==\"$2\")].${3:-status}}"; }  # node_condition N TYPE [FIELD]
voters_by() { on "$1" member list | grep -c ' voter'; }  # as server N counts them

# The number of the leader, as server N knows it; fails where nobody leads.
leader_by() {
  on "$1" member list 2> /dev/null | sed -n 's/^h\([0-9]*\) .* leader$/\1/p' | grep .
}
leader() {
  local n named
  for n in ${SERVERS:-1 2 3}; do
    named=$(leader_by "$n") || continue
    [ "$(leader_by "$named")" = "$named" ] && echo "$named" && return 0  # who just died is still named for a moment
  done
  return 1
}
other_than() { for n in ${SERVERS:-1 2 3}; do [ "$n" = "$1" ] || echo "$n"; done; }
one_other_than() { for n in ${SERVERS:-1 2 3}; do [ "$n" = "$1" ] || { echo "$n"; return; }; done; }

# Writers go on until they are told to stop; then every write that was acknowledged must be there, on every server.
start_writers() {
  : > "$WORK/$CASE.writes"  # of writers before
  python3 -u "$TOP/tests/cluster/writer.py" "$WORK/$CASE.writes" $(for n in ${SERVERS:-1 2 3}; do address "$n"; done) \
    > "$WORK/$CASE.writer.log" 2>&1 &
  WRITER=$!
  eventually 10 acknowledged 20
}
acknowledged() { [ "$(grep -c ^ack "$WORK/$CASE.writes")" -ge "$1" ]; }
more_acknowledged() {  # more_acknowledged COUNT SECONDS
  local now; now=$(grep -c ^ack "$WORK/$CASE.writes")
  eventually "$2" acknowledged $((now + $1))
}
# The longest time between two acknowledged writes since the one with that number.
longest_gap_since() {
  awk -v from="$1" '$1 == "ack" && ++n >= from {if (n > from && $4 - last > gap) gap = $4 - last; last = $4} END {print gap + 0}' \
    "$WORK/$CASE.writes"
}
# stop_writers WORST_GAP_MS: also limits the longest time without an acknowledged write, as `timed` does
stop_writers() {
  kill -TERM $WRITER
  wait $WRITER || { tail -n 20 "$WORK/$CASE.writer.log"; fail "the writer saw what must not be"; }
  python3 "$TOP/tests/cluster/check.py" "$WORK/$CASE.writes" "$1" $(for n in ${SERVERS:-1 2 3}; do address "$n"; done)
}

# All servers up, one leader, everybody caught up: how every case begins.
settle() {
  local n
  for n in ${SERVERS:-1 2 3}; do
    eventually 20 is_ready "$n"
  done
  eventually 20 leader
}

# Five commands: a server, two that join it, two agents.
bring_up() {
  local n first=1
  for n in $SERVERS $AGENTS; do boot "$n"; done
  for n in $SERVERS; do
    if [ $first = 1 ]; then
      start_server "$n" "${ALL_FAMILIES[@]}"
      export KUBECONFIG=$WORK/h$n/kubeconfig
      eventually 10 is_ready "$n"
      first=0
    else
      start_server "$n" --join "$(address 1)" --token "$(new_token server)"
    fi
  done
  for n in $AGENTS; do start_agent "$n" --join "$(address 1)" --token "$(new_token agent)"; done
  for n in $SERVERS; do eventually 20 is_ready "$n"; done
  # shellcheck disable=SC2086
  eventually 20 nodes_ready 1 "$(echo $SERVERS $AGENTS | wc -w)"
}
