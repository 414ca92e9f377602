# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The first server's token admits no server beside a server-token. A server takes a tag from an agent only if an administrator has
# loaded that very image there.
. "$TOP/tests/cluster/backups.sh"
own_hosts 6 7 8
SERVERS=6
fleet=fleet1.0123456789abcdef servers=server.0123456789abcdef
first_server 6 --token $fleet --server-token $servers
start_agent 7 --join "$(address 6)" --token $fleet
# shellcheck disable=SC2046
refuses "valid for agents only" host 8 timeout 20 "$CORACLE" server $(common_options 8) --join "$(address 6)" --token $fleet
start_server 8 --join "$(address 6)" --token $fleet --server-token $servers
eventually 30 nodes_ready 6 3

name=127.0.0.1:1/app:1
run_on() { k run "$1" --image $name --overrides "{\"spec\": {\"nodeName\": \"h$2\", \"terminationGracePeriodSeconds\": 0}}" -- sleep 999; }
pull_fails() { k get pod "$1" -o 'jsonpath={..waiting.reason}' | grep -E 'ErrImagePull|ImagePullBackOff'; }
host 7 "$CORACLE" image load "$WORK/demo.tar" --name $name --data-dir "$WORK/h7/data"
run_on unrecorded 6
eventually 30 pull_fails unrecorded
grep "an agent has this tag" "$WORK/h6/log"
refuses "not allowed to modify the annotation" k --as system:node:h7 --as-group system:nodes annotate node h7 coracle.io/shared-images=x

k annotate node h7 "coracle.io/shared-images=$name=sha256:$(printf other | sha256sum | cut -c -64)"
k delete pod unrecorded
run_on replaced 6
eventually 30 pull_fails replaced
grep "not the image that an administrator has loaded" "$WORK/h6/log"

"$CORACLE" image load "$WORK/demo.tar" --name $name --node h7 --kubeconfig "$KUBECONFIG"
run_on recorded 8
k wait --for condition=Ready pod/recorded --timeout 60s
