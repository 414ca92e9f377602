# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The host name is the product's, so no list of generic names has it.
own_hosts 6 7 8 9
export KUBECONFIG=$WORK/h6/kubeconfig
start_server 6
eventually 20 is_ready 6
token=$(token_on 6 create --role server)
kiosk() {  # kiosk N server|agent OPTIONS...
  host "$1" hostname kiosk
  "start_$2" "$1" --node-name= --join "$(address 6)" --token "$token" "${@:3}"
}
name_at() { ks 6 get nodes -o wide --no-headers | awk -v at="$(address "$1")" '$2 == "Ready" && $6 == at {print $1}' | sort | xargs; }
blank() { crash "$1"; rm -rf "$WORK/h$1"; boot "$1"; }
mark_dead() { ks 6 patch node "$1" --subresource status -p '{"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}'; }

# Two servers ask at the same moment.
pause_daemon 6
for n in 7 8; do kiosk $n server; done
for n in 7 8; do eventually 10 test -s "$WORK/h$n/data/node.json"; done
resume_daemon 6
eventually 40 nodes_ready 6 3
eventually_equal 30 3 voters_by 6
first=7
[ "$(name_at 7)" = kiosk ] || first=8
equal "the first device" "$(name_at $first)" kiosk

# An agent does not take the Node of a device that is off, and has its own name again after a reflash.
crash $first
mark_dead kiosk
kiosk 9 agent
eventually 30 nodes_ready 6 3
agent=$(name_at 9)
contains "the agent's name" "$agent" kiosk-
blank 9
mark_dead "$agent"
kiosk 9 agent
eventually_equal 30 "$agent" name_at 9
blank $first
kiosk $first server
eventually_equal 40 kiosk name_at $first

# Other hardware gets a Node only when an administrator has released it.
BOARD=2 blank 9
mark_dead "$agent"
# shellcheck disable=SC2046
refuses "belongs to other hardware" host 9 timeout 20 "$CORACLE" agent $(common_options 9) --node-name "$agent" --join "$(address 6)" --token "$token"
ks 6 taint node "$agent" node.kubernetes.io/out-of-service=nodeshutdown:NoExecute
kiosk 9 agent --node-name "$agent"
eventually_equal 30 "$agent" name_at 9
equal "Nodes" "$(ks 6 get nodes -o name | wc -l)" 4
