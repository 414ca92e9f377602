# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the cases about init systems: what the service does for a node with one Pod, whoever supervises it.
. "$TOP/tests/boot/single_board.sh"

daemon_pid() { on 1 'cat /run/coracle/coracle.pid'; }
container_pid() { on 1 'grep -la "^/bin/sleep" /proc/[0-9]*/cmdline 2> /dev/null | cut -d/ -f3'; }
await_new_daemon() {  # await_new_daemon OLD_PID
  on 1 "until pid=\$(cat /run/coracle/coracle.pid) && [ \"\$pid\" != $1 ]; do sleep 2; done 2> /dev/null"
  await k get --raw /readyz
}

start_node_with_pod() {
  on 1 'until [ -S /run/coracle/coracle.sock ]; do sleep 2; done'
  use_server 1
  await start_client
  k wait --for=condition=Ready pod/client --timeout="${PATIENCE}s"
}

check_oom_scores() {
  equal "the daemon's OOM score" "$(on 1 "cat /proc/$(daemon_pid)/oom_score_adj")" -999
  local score
  score=$(on 1 "cat /proc/$(container_pid)/oom_score_adj")
  [ "$score" -gt 0 ] || fail "the container has the OOM score $score"
  equal "the OOM score of a command in it" "$(k exec client -- cat /proc/self/oom_score_adj)" "$score"
}

check_restarts() {  # check_restarts RESTART_COMMAND
  local container daemon
  container=$(container_pid) daemon=$(daemon_pid)
  on 1 "kill -STOP $daemon"
  await_new_daemon "$daemon"
  daemon=$(daemon_pid)
  on 1 "$1"
  await_new_daemon "$daemon"
  equal "the container after a hang and a restart" "$(container_pid)" "$container"
}
