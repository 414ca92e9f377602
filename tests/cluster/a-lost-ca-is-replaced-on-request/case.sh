# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# The only server has lost its CA and ServiceAccount key, and there is no copy. With --new-ca it keeps its objects and Secrets.
# Old credentials end, the flag does nothing at the next start, and the agent joins again as its message says.
own_hosts 6 7
start_server 6
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 20 is_ready 6
start_agent 7 --join "$(address 6)" --token "$(token_on 6 create)"
eventually 20 nodes_ready 6 2
ks 6 create secret generic kept --from-literal=a=kept
old_token=$(ks 6 create token default)
cp "$KUBECONFIG" "$WORK/$CASE.laptop"
stop_daemon 7
stop_daemon 6
# shellcheck disable=SC2046
run() { local n=$1; shift; host "$n" timeout 60 "$CORACLE" "$@" $(common_options "$n"); }
pki=$WORK/h6/data/pki
: > "$pki/ca.key"
rm "$pki/service-account.key"
refuses --new-ca run 6 server

start_server 6 --new-ca
eventually 20 is_ready 6
equal Secret "$(ks 6 get secret kept -o 'jsonpath={.data.a}' | base64 -d)" kept
refuses "certificate" ks 6 --kubeconfig "$WORK/$CASE.laptop" get nodes
code() { curl -s --cacert "$pki/ca.crt" -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $1" "https://$(url_host 6):6443/api"; }
equal "old token" "$(code "$old_token")" 401
equal "new token" "$(code "$(ks 6 create token default)")" 200
eventually_equal 20 "$(cat "$pki/ca.crt")" ks 6 get configmap kube-root-ca.crt -o 'jsonpath={.data.ca\.crt}'

keys=$(cat "$pki"/{ca.key,peer-ca.key,service-account.key})
kill_daemon 6
start_server 6 --new-ca
eventually 20 is_ready 6
equal "keys after another start with the flag" "$(cat "$pki"/{ca.key,peer-ca.key,service-account.key})" "$keys"

token=$(token_on 6 create)
refuses "remove $WORK/h7/data/agent.json" run 7 agent --join "$(address 6)" --token "$token"
rm "$WORK/h7/data/agent.json"
start_agent 7 --join "$(address 6)" --token "$token"
ks 6 run later --image=coracle.local/none:1 --image-pull-policy=Never --overrides='{"spec": {"nodeName": "h7"}}'
eventually_equal 30 ErrImageNeverPull ks 6 get pod later -o 'jsonpath={.status.containerStatuses[0].state.waiting.reason}'
