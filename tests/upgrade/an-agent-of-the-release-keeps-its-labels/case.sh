# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# An agent of $RELEASED with a role in --node-label outlasts the upgrade of its server, and registers again after its Node was
# deleted. Once upgraded, it keeps the labels and loses the right to set more. A token alone does not give that right.
own_hosts 6 7 8
token=labels.0123456789abcdef
export KUBECONFIG=$WORK/h6/kubeconfig
start_released_with_token 6 $token
eventually 20 is_ready 6
labels=(--node-label node-role.kubernetes.io/worker=true --node-label kubernetes.io/role=edge)
released start_agent 7 --join "$(address 6)" --token $token "${labels[@]}"
roles() { ks 6 get node "h$1" --no-headers | awk '{print $2, $3}'; }
eventually_equal 20 "Ready edge,worker" roles 7
stop_daemon 6
start_server 6
eventually 20 is_ready 6
ks 6 delete node h7
eventually_equal 20 "Ready edge,worker" roles 7

released start_agent 8 --join "$(address 6)" --token "$(token_on 6 create)" "${labels[@]}"
eventually 20 grep -q 'is not allowed to modify labels' "$WORK/h8/log"
ks 6 label node h8 node-role.kubernetes.io/worker=true kubernetes.io/role=edge
eventually_equal 30 "Ready edge,worker" roles 8

label_as_agent() {  # prints the status
  python3 -c 'import json, sys; a = json.load(open(sys.argv[1])); print(a["key"] + a["certificate"])' "$WORK/h7/data/agent.json" > "$WORK/h7/pem"
  curl -ks -o /dev/null -w '%{http_code}' --cert "$WORK/h7/pem" -X PATCH -H 'Content-Type: application/merge-patch+json' \
    -d "{\"metadata\": {\"labels\": {\"$1\": \"true\"}}}" "https://$(address 6):6443/api/v1/nodes/h7?dryRun=All"
}
equal "another role" "$(label_as_agent node-role.kubernetes.io/storage)" 200
for key in node-role.kubernetes.io/control-plane node-restriction.kubernetes.io/trusted; do equal "$key" "$(label_as_agent $key)" 403; done

stop_daemon 7
start_agent 7 "${labels[@]}"
eventually_equal 20 403 label_as_agent node-role.kubernetes.io/storage
equal roles "$(roles 7)" "Ready edge,worker"
