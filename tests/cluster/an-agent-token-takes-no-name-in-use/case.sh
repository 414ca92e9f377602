# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# What a Pod on a Ready agent, or any other holder of an agent token, can ask for.
agent=${AGENTS%% *}
token=$(new_token agent | cut -d. -f3,4)
openssl ecparam -name prime256v1 -genkey -noout > "$WORK/$CASE.key"
key=$(openssl pkey -pubout < "$WORK/$CASE.key" | awk '{printf "%s\\n", $0}')
join_as() {  # join_as NAME KEY: from the agent's address; prints the answer and its status
  host "$agent" curl -sk -w ' %{http_code}' -H "Authorization: Bearer $token" "https://$(url_host 1):6443/coracle/v1/join" \
    -d "{\"release\": \"0.2.0\", \"role\": \"agent\", \"nodeName\": \"$1\", \"publicKey\": \"$2\"}"
}
contains "the name of a Ready node" "$(join_as "h$agent" "$key")" 'is still Ready'
contains "a Service's name" "$(join_as db.victim.svc.cluster.local "$key")" 'is reserved'
contains "a bad key" "$(join_as unused nonsense)" publicKey
equal "a Node for a bad key" "$(k get node unused --ignore-not-found -o name)" ""

# A server of release 0.2.0 restricts the labels only of an agent with this group.
join_as quiet "$key" | sed 's/ 200$//' | python3 -c 'import json, sys; print(json.load(sys.stdin)["certificate"])' > "$WORK/$CASE.crt"
k delete node quiet
contains "the certificate" "$(openssl x509 -noout -subject < "$WORK/$CASE.crt")" restricted
