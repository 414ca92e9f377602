# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server and an agent are cut off with their Pods, their Nodes are deleted, and other Nodes take their ranges.
. "$TOP/tests/cluster/static_pods.sh"
own_hosts 6 7 8 9
export KUBECONFIG=$WORK/h6/kubeconfig
token=ranges.0123456789abcdef
range() { k get node "$1" -o 'jsonpath={.spec.podCIDR}'; }
start_server 6 --token $token
eventually 20 is_ready 6
for n in 7 8; do import_demo "$n"; start_server "$n" --join "$(address 6)" --token $token; done
import_demo 9
start_agent 9 --join "$(address 6)" --token $token
eventually_equal 30 3 voters_by 6
eventually 20 nodes_ready 6 4
k create namespace "$NS"
for n in 8 9; do static_pod "web$n" page "nodeName: h$n" > "$WORK/$CASE.yaml"; eventually 10 k apply -f "$WORK/$CASE.yaml"; done
kn wait --for=condition=Ready pod --all --timeout=120s
offline_starts() { grep -c 'node started.*from=memory' "$WORK/h9/log" || true; }
for story in 8-online 9-online 9-offline; do  # An agent that reaches no server at first starts with its former range.
  n=${story%-*}
  taken=$(range "h$n")
  stop_daemon "$n"
  k delete node "h$n"
  printf 'apiVersion: v1\nkind: Node\nmetadata: {name: new%s}\nspec: {podCIDR: "%s"}\n' "$story" "$taken" | k create -f -
  before=$(offline_starts)
  [ "$story" != 9-offline ] || cut_off 9 6 7 8
  if [ "$n" = 8 ]; then start_server 8; else start_agent 9; fi
  [ "$story" != 9-offline ] || eventually 10 prints_other_than "$before" offline_starts
  mend 9
  has_range() { range "h$n" | grep .; }
  eventually 30 has_range
  own=$(range "h$n")
  [ "$own" != "$taken" ] || fail "h$n shares $taken"
  is_in_range() { kn get pod "web$n" -o 'jsonpath={.status.podIP}' | grep "^${own%[.:]*}[.:]"; }
  eventually 30 is_in_range
  eventually_equal 30 page fetch 6 "$(in_url "$(is_in_range)"):8080"
  lacks "the bridge of h$n" "$(host "$n" ip -4 addr show coracle0)" "inet ${taken%.*}."
  eventually 20 has_warning DaemonWarning "restart in a new one old=$taken new=$own"
done
