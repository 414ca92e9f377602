# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Five devices with one token, started at once.
# Then a device and kubeconfigs are revoked, and the CA is rotated across a crash.
SERVERS="6 7 8"
own_hosts 6 7 8 9 10
shared=abcdef.0123456789abcdef
# Daemons that join wait for the first server.
for n in 7 8; do start_server "$n" --join "$(address 6)" --token $shared; done
for n in 9 10; do start_agent "$n" --join "$(address 6)" --token $shared; done
start_server 6 --token $shared --tls-san api.example.com
export KUBECONFIG=$WORK/h6/kubeconfig
for n in $SERVERS; do eventually 60 is_ready "$n"; done
eventually 60 nodes_ready 6 5
ks 6 create namespace "$NS" > /dev/null

# code N CURL_OPTIONS...: the status of a request that every authenticated client may make; 000 if TLS fails
code() { local n=$1; shift; curl -ks -o /dev/null -w '%{http_code}' --max-time 10 "$@" "https://$(url_host "$n"):6443/api" || true; }
everywhere() { local n wanted=$1; shift; for n in $SERVERS; do eventually_equal 20 "$wanted" code "$n" "$@"; done; }
agent_pem() { python3 -c 'import json, sys; a = json.load(open(sys.argv[1])); print(a["key"] + a["certificate"])' "$WORK/h$1/data/agent.json"; }
user_pem() { sed -n 's/.*client-\(key\|certificate\)-data: "\?\([^"]*\).*/\2/p' "$1" | while read -r part; do base64 -d <<< "$part"; done; }
ended() { ! kill -0 "$1" 2> /dev/null; }
pod_token() { ks 7 -n "$NS" exec "on-$1" -- cat /var/run/secrets/kubernetes.io/serviceaccount/token; }
key=$(openssl ecparam -name prime256v1 -genkey -noout | openssl ec -pubout 2> /dev/null | sed 's/$/\\n/' | tr -d '\n')
ask_to_join() {  # ask_to_join ROLE NAME CURL_OPTIONS...
  curl -ks --max-time 20 "${@:3}" "https://$(url_host 7):6443/coracle/v1/join" \
    -d "{\"release\": \"$("$CORACLE" version | cut -d' ' -f2)\", \"role\": \"$1\", \"nodeName\": \"$2\", \"publicKey\": \"$key\"}"
}
for n in 7 9 10; do
  host $n "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle > /dev/null
  eventually 20 ks 6 -n "$NS" run on-$n --image coracle.local/demo:1 --overrides "{\"spec\": {\"nodeName\": \"h$n\"}}" --command -- sleep 9999
done
"$KUBECTL" -n "$NS" wait --for=condition=Ready pod --all --timeout=90s
equal "life of a mounted token" "$(pod_token 9 | python3 -c 'import base64, json, sys
c = json.loads(base64.urlsafe_b64decode(sys.stdin.read().split(".")[1] + "=="))
print(c["exp"] - c["iat"], c["kubernetes.io"]["warnafter"] - c["iat"])')" "31536000 3607"

for name in kubernetes kubernetes.default.svc localhost api.example.com hook.tools.svc h8; do
  contains "an agent named $name" "$(ask_to_join agent $name -H "Authorization: Bearer $shared")" "choose another"
done
user_pem "$KUBECONFIG" > "$WORK/admin.pem"
contains "an administrator as a server" "$(ask_to_join server h8 --cert "$WORK/admin.pem")" '"code":401'

# --- A stolen agent
agent_pem 9 > "$WORK/stolen.pem"
stolen_token=$(pod_token 9)
older=$(token_on 6 create)
everywhere 200 --cert "$WORK/stolen.pem"
curl -ksN --cert "$WORK/stolen.pem" "https://$(url_host 8):6443/api/v1/services?watch=1" > "$WORK/$CASE.watch" &
watch=$!
"$KUBECTL" -n "$NS" exec on-9 -- sh -c 'echo begun; sleep 999' > "$WORK/$CASE.exec" 2>&1 &
session=$!
eventually 20 grep -q ADDED "$WORK/$CASE.watch"
eventually 20 grep -q begun "$WORK/$CASE.exec"
refuses "not found" on 7 node revoke h99
refuses "is a server" on 7 node revoke h8
contains "revocation" "$(on 7 node revoke h9)" "token abcdef"
eventually 20 ended $watch
eventually 20 ended $session
everywhere 401 --cert "$WORK/stolen.pem"
everywhere 401 -H "Authorization: Bearer $stolen_token"
refuses "is revoked" ks 6 -n "$NS" logs on-9
record=$(ks 6 -n kube-system get configmaps -o name | grep coracle-auth-node | sed -n 1p)
refuses "only the servers write" ks 8 -n kube-system delete "$record"
refuses "only the servers write" ks 8 -n kube-system patch "$record" -p '{"data": {"record": "{}"}}'
ks 6 delete node h9 > /dev/null
kill_daemon 6
start_server 6 --token $shared
settle
everywhere 401 --cert "$WORK/stolen.pem"
lacks "tokens after a restart" "$(token_on 6 list)" abcdef
contains "an older token" "$(ask_to_join agent h9 -H "Authorization: Bearer $older")" "revoked after this token was created"
stop_daemon 9
start_agent 9 --join "$(address 8)" --token "$(token_on 6 create)"
eventually 60 nodes_ready 6 5
everywhere 401 --cert "$WORK/stolen.pem"
everywhere 401 -H "Authorization: Bearer $stolen_token"

# --- People
for each in laptop phone; do
  on 8 kubeconfig --user alice --group staff --ttl 1h > "$WORK/$each"
  user_pem "$WORK/$each" > "$WORK/$each.pem"
done
contains "groups" "$(ks 6 --kubeconfig "$WORK/laptop" auth whoami)" staff
on 7 credential revoke "$(on 7 credential list | awk '$2 == "alice" && !seen++ {print $1}')"
everywhere 401 --cert "$WORK/laptop.pem"
everywhere 200 --cert "$WORK/phone.pem"
refuses "is listed" on 7 credential revoke alicia
on 7 credential revoke admin
everywhere 401 --cert "$WORK/admin.pem"
for n in $SERVERS; do eventually 20 ks 6 --kubeconfig "$WORK/h$n/kubeconfig" get nodes; done

# --- Rotation, with a server that is down at first, one that crashes, and an agent that misses it all
ks 6 -n "$NS" apply -f - <<< '{"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
  "metadata": {"name": "lasting", "annotations": {"kubernetes.io/service-account.name": "default"}}}'
containers() { ks 6 -n "$NS" get pods on-7 on-10 -o 'jsonpath={.items[*].status.containerStatuses[*].containerID}'; }
status_has() { on 7 certificate status | grep "$1"; }
before=$(containers) old_token=$(pod_token 10)
cp "$WORK/h6/data/pki/ca.crt" "$WORK/h6/data/pki/secrets.key" "$WORK/"
refuses "no rotation" on 7 certificate rotate-ca --finish
stop_daemon 9
agent_pem 9 > "$WORK/offline.pem"
stop_daemon 8
settle_two() { SERVERS="6 7" settle; }
settle_two
on 6 certificate rotate-ca > /dev/null 2>&1 &
eventually 20 status_has 'waiting for servers: h8$'
refuses "waiting for server h8" on 7 certificate rotate-ca --finish
kill_daemon 6
start_server 8
start_server 6
eventually 60 status_has 'rotation: overlap'
eventually 60 status_has 'waiting for agents: h9$'
# --force would not wait for a server that still renews the tokens of its Pods and of Secrets.
only_agents_wait() { local status; status=$(on 7 certificate status) && [[ $status != *"waiting for servers"* ]]; }
eventually 60 only_agents_wait
everywhere 200 --cert "$WORK/phone.pem"
everywhere 200 -H "Authorization: Bearer $old_token"
refuses "h9" on 7 certificate rotate-ca --finish
on 7 certificate rotate-ca --finish --force > /dev/null 2>&1 &
eventually 60 status_has 'rotation: complete'
everywhere 000 --cert "$WORK/phone.pem"
everywhere 000 --cert "$WORK/offline.pem"
everywhere 401 -H "Authorization: Bearer $old_token"
for n in 7 10; do
  eventually 30 pod_token $n
  everywhere 200 -H "Authorization: Bearer $(pod_token $n)"
done
everywhere 200 -H "Authorization: Bearer $(ks 6 -n "$NS" get secret lasting -o 'jsonpath={.data.token}' | base64 -d)"
curl -s --cacert "$WORK/ca.crt" "https://$(url_host 7):6443/livez" || fail "a client that loaded the old CA cannot verify the server"
has_changed() { ! cmp -s "$WORK/$1" "$WORK/h7/data/pki/$1"; }
for file in ca.crt secrets.key; do
  eventually 20 has_changed $file
  eventually 20 cmp "$WORK/h7/data/pki/$file" "$WORK/h8/data/pki/$file"
done
eventually_equal 30 "$(cat "$WORK/h7/data/pki/ca.crt")" ks 7 -n "$NS" exec on-10 -- cat /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
start_agent 9 --join "$(address 8)" --token "$(token_on 6 create)"
nobody_waits() { ! status_has waiting; }
eventually 60 nobody_waits
stop_daemon 8
start_server 8
settle
equal "containers" "$(containers)" "$before"
