# SPDX-License-Identifier: GPL-2.0-or-later
# Sourced by run.sh and by every case. A case is tests/kubectl/<what-happens>/case.sh: it runs with `set -e` in its own
# folder, in a fresh namespace $NS.

k() { "$KUBECTL" "$@"; }
kn() { "$KUBECTL" -n "$NS" "$@"; }

# The oldest kubectl, one in the middle and the newest: enough where versions hardly differ.
some_kubectls() {
  local all; read -ra all <<< "$KUBECTLS_LIST"
  printf '%s\n' "${all[0]}" "${all[$((${#all[@]} / 2))]}" "${all[-1]}" | uniq
}

fail() { echo "FAILED: $*" >&2; exit 1; }

# Bash ignores the status of a command substitution in an argument, so `lacks what "$(false)" x` would pass. After
# watch_substitutions, a command that fails inside any $(...) is written to FILE, and the next assertion or the runner fails
# the case. As under `set -e`, a command whose status is tested does not count: write `$(grep -c x file || true)` where a
# failure is expected. Neither does a writer that SIGPIPE ends. Substitutions are the only subshells that lose the -e option.
watch_substitutions() {  # watch_substitutions FILE
  FAILED_SUBSTITUTIONS=$1 WATCHING_SHELL=$BASHPID
  : > "$1"
  set -E
  trap 'record_substitution $? "${BASH_SOURCE[0]##*/}:$LINENO" "$BASH_COMMAND"' ERR
}
record_substitution() {  # record_substitution STATUS LOCATION COMMAND
  [[ $- != *e* || $BASHPID != "$WATCHING_SHELL" ]] || echo "FAILED: $2: status $1 at: $3" >&2  # `set -e` ends the case silently.
  [[ $- == *e* || $BASHPID = "$WATCHING_SHELL" || $1 = 141 ]] || echo "$2: status $1 in \$(...) at: $3" >> "$FAILED_SUBSTITUTIONS"
}
substitutions_succeeded() { [ ! -s "${FAILED_SUBSTITUTIONS:-}" ] || fail "$1: $(cat "$FAILED_SUBSTITUTIONS")"; }  # ... WHAT

# Empty output satisfies `lacks` and a comparison with "". These two therefore also look at $?, which at the start of a
# function is the status of the last substitution in its arguments. That works in conditions and outside cases, too.
# equal WHAT ACTUAL EXPECTED
equal() {
  local status=$?
  substitutions_succeeded "$1"
  [ "$2" = "$3" ] || fail "$1: got '$2', expected '$3'"
  [ -n "$3" ] || [ $status = 0 ] || fail "$1: the command before this assertion ended with status $status"
}
# lacks WHAT TEXT PART
lacks() {
  local status=$?
  substitutions_succeeded "$1"
  [ $status = 0 ] || fail "$1: the command before this assertion ended with status $status"
  [[ $2 != *"$3"* ]] || fail "$1: '$3' is in: $2"
}
# contains WHAT TEXT PART
contains() {
  substitutions_succeeded "$1"
  [ -n "$3" ] || fail "$1: every text contains ''"
  [[ $2 == *"$3"* ]] || fail "$1: '$3' not in: $2"
}
# refuses PART COMMAND...: the command fails, without crashing, and says PART, which may be empty
refuses() {
  local part=$1 out status=0; shift
  command -v "$1" > /dev/null || fail "no such command: $1"
  out=$("$@" 2>&1) || status=$?
  case $status in
    0) fail "was accepted: $*" ;;
    132 | 134 | 135 | 136 | 139) fail "crashed with SIG$(kill -l $status): $*: $out" ;;
  esac
  [ -z "$part" ] || contains "answer of $*" "$out" "$part"
}
# prints_other_than TEXT COMMAND...: a condition; unlike `[ "$(COMMAND)" != TEXT ]` it is false if the command fails
prints_other_than() {
  local out
  out=$("${@:2}") && [ "$out" != "$1" ]
}
# processes PATTERN: as `pgrep -f`, but finding none is no failure
processes() { pgrep -f "$1" || [ $? = 1 ]; }

# A wait ends only to turn a hang into a failure. SECONDS is ample for an idle machine, and a busy one gets much more.
deadline() { echo $((SECONDS + (4 * $1 > ${SHORTEST_WAIT:-60} ? 4 * $1 : ${SHORTEST_WAIT:-60}))); }  # deadline SECONDS
# The pauses between attempts grow, because each start of kubectl takes a tenth of a second of CPU time.
pause_after() { sleep "0.$(($1 < 9 ? $1 : 9))"; }  # pause_after ATTEMPTS
# eventually SECONDS COMMAND...: tries until it succeeds
eventually() {
  local until attempts_made=0; until=$(deadline "$1"); shift
  until "$@" > /dev/null 2>&1; do
    [ $SECONDS -lt "$until" ] || fail "did not come true: $*"
    pause_after $((++attempts_made))
  done
}
# eventually_equal SECONDS EXPECTED COMMAND...: tries until it succeeds and prints EXPECTED
eventually_equal() {
  local until expected=$2 out status attempts_made=0; until=$(deadline "$1"); shift 2
  while :; do
    status=0
    out=$("$@" 2>/dev/null) || status=$?
    [ $status = 0 ] && [ "$out" = "$expected" ] && return 0
    [ $SECONDS -lt "$until" ] || fail "stayed '$out' with status $status, expected '$expected': $*"
    pause_after $((++attempts_made))
  done
}
# timed WHAT MILLISECONDS LIMIT: the limit must hold on a busy machine, so it finds only stalls. Exact times belong in the simulator.
timed() {
  echo "$1: $2 ms (limit: $3 ms)"
  [ "$2" -le "$3" ] || fail "$1 took $2 ms, more than $3"
}

# A node of paper: Ready for 40 seconds, and nobody runs its pods.
paper() {  # NAME ZONE
  cat <<Y | k create -f -
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: $1, namespace: kube-node-lease}
spec: {holderIdentity: $1, leaseDurationSeconds: 40}
---
apiVersion: v1
kind: Node
metadata: {name: $1, labels: {paper: "yes", kubernetes.io/hostname: $1, topology.kubernetes.io/zone: $2}}
Y
  k patch node "$1" --subresource=status -p '{"status":{"capacity":{"cpu":"8","memory":"8Gi","pods":"10"},"allocatable":{"cpu":"8","memory":"8Gi","pods":"10"},"conditions":[{"type":"Ready","status":"True"}]}}'
}

# renew_leases NODE...: keeps such nodes Ready until the case ends, however long a busy machine takes for it
renew_leases() {
  local owner=$BASHPID node
  while kill -0 "$owner"; do
    for node; do
      k -n kube-node-lease patch lease "$node" -p "{\"spec\":{\"renewTime\":\"$(date -u +%FT%T.%6NZ)\"}}" || true
    done
    sleep 5
  done > /dev/null 2>&1 &
  disown $!
}

launch_server() {  # only the process
  "$CORACLE" server --data-dir "$WORK/data" --run-dir "$WORK/run" --pid-file "$WORK/coracle.pid" --bind-address 127.0.0.1 \
    --node-name node-1 --node-ip 172.30.0.1 --port 6443 --write-kubeconfig "$KUBECONFIG" --shim "$BUILD_DIR/coracle-shim" \
    --cgroup-parent "$CGROUP_PARENT" --log-level "${LOG_LEVEL:-info}" < /dev/null >> "$WORK/server.log" 2>&1 &
  SERVER_PID=$!
  echo $SERVER_PID > "$WORK/server.pid"
}
start_server() {
  launch_server
  local until; until=$(deadline 20)
  until [ -s "$KUBECONFIG" ] && k get --raw /readyz > /dev/null 2>&1; do
    [ $SECONDS -lt "$until" ] || { tail -n 20 "$WORK/server.log"; fail "server did not get ready"; }
    server_alive || { tail -n 20 "$WORK/server.log"; fail "server ended at start"; }
    sleep 0.05
  done
  k wait --for=condition=Ready node/node-1 --timeout=120s > /dev/null || { tail -n 20 "$WORK/server.log"; fail "node did not get Ready"; }
}
server_alive() { kill -0 "$(cat "$WORK/server.pid")" 2>/dev/null; }
stop_server() {
  kill "$(cat "$WORK/server.pid")" 2>/dev/null || return 0
  while [ -e "/proc/$(cat "$WORK/server.pid")/exe" ]; do sleep 0.02; done  # whoever its parent is
}
remove_cgroups() {
  find /sys/fs/cgroup -depth -type d -path "*/$CGROUP_PARENT*" -exec rmdir {} + 2>/dev/null || true
}
