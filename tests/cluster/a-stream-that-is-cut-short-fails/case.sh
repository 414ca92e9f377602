# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Whatever dies between kubectl and the container, exec and attach do not report success.
via=${SERVERS##* } agent=${AGENTS##* }
kv() { "$KUBECTL" --server "https://$(url_host "$via"):6443" -n "$NS" "$@"; }
host "$agent" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$agent/data" --run-dir /run/coracle > /dev/null
kv run talker --image=coracle.local/demo:1 --overrides "{\"spec\": {\"nodeName\": \"h$agent\", \"terminationGracePeriodSeconds\": 0}}" \
  -- sh -c 'while sleep 0.1; do echo part; done'
is_cut() {  # is_cut FAULT KUBECTL_ARGUMENTS...
  local client status=0
  eventually 30 kv exec talker -- true
  : > "$WORK/cut"
  kv "${@:2}" >> "$WORK/cut" 2>&1 &
  client=$!
  eventually 20 grep -q part "$WORK/cut"
  $1
  wait $client || status=$?
  equal "$* with websockets=$KUBECTL_REMOTE_COMMAND_WEBSOCKETS, after $(tail -n 1 "$WORK/cut")" $status 1
}
kill_agent() { kill_daemon "$agent"; start_agent "$agent"; }
kill_server() { kill_daemon "$via"; start_server "$via"; }
kill_shim() {
  local uid
  uid=$(kv get pod talker -o 'jsonpath={.metadata.uid}')
  host "$agent" kill -9 "$(host "$agent" cut -d' ' -f1 "$WORK/h$agent/data/pods/$uid/sandbox/shim")"
}
for KUBECTL_REMOTE_COMMAND_WEBSOCKETS in false true; do
  export KUBECTL_REMOTE_COMMAND_WEBSOCKETS
  is_cut kill_agent exec talker -- sh -c 'echo part; sleep 999'
  is_cut kill_server attach talker
done
is_cut kill_shim attach talker
kv delete pod talker
