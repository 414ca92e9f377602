# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The agent still reaches its server, which has lost the other two.
agent=${AGENTS##* }
server_of_agent() {  # fails while the agent has not found the servers' present addresses
  local connected n
  connected=$(sed -n 's/.*client: connected server=\[*\([^]]*\)]*:6443.*/\1/p' "$WORK/h$agent/log" | tail -n 1)
  for n in $SERVERS; do [ "$(address "$n")" != "$connected" ] || { echo "$n"; return 0; }; done
  return 1
}
has_moved() { prints_other_than "$lonely" server_of_agent; }
since() { ks "$1" get node "h$agent" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].lastTransitionTime}'; }
eventually 10 server_of_agent
lonely=$(server_of_agent)
other=$(one_other_than "$lonely")
ready_since=$(since "$other")
# shellcheck disable=SC2046
cut_off "$lonely" $(other_than "$lonely")
eventually 9 has_moved
api_servers() { ks "$other" get endpointslice kubernetes -o 'jsonpath={.endpoints[*].addresses[*]}' | wc -w; }
eventually_equal 5 2 api_servers
equal "the time since which the agent is ready" "$(since "$other")" "$ready_since"

# It works through the new server, and remembers the one that left the Service.
ks "$other" label node "h$agent" kubernetes.io/os- > /dev/null
eventually_equal 5 linux ks "$other" get node "h$agent" -o 'jsonpath={.metadata.labels.kubernetes\.io/os}'
grep -qF "$(url_host "$lonely"):6443" "$WORK/h$agent/data/agent.json" || fail "the agent forgot a server"
mend "$lonely"
eventually_equal 10 3 api_servers
