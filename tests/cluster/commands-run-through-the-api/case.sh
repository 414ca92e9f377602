# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: setpriv curl
# An ordinary user on a laptop talks to a follower, and reaches an agent behind NAT.
. "$TOP/tests/cluster/nat.sh"
. "$TOP/tests/cluster/laptop.sh"
own_hosts 16 17 20
make_site 16 17
start_agent 17 --join "$(address 1)" --token "$(new_token agent)"
set_up_laptop
follower=$(one_other_than "$(leader)")
aim_laptop_at "$(address "$follower")"
eventually 30 laptop health --node h17

contains "status" "$(laptop status)" "server: h$follower"
contains "status of the agent" "$(laptop status --node h17)" "agent: h17"
equal "members" "$(laptop member list -o json | grep -c '"voter"')" 3
contains "another server's log" "$(laptop logs --node "h$(leader)")" "node=h$(leader)"
contains "check" "$(laptop check --node h17)" " 0 missing"
contains "certificates" "$(laptop certificate status)" "rotation:"
contains "another server" "$(laptop --server "https://$(url_host "$(leader)"):6443" status)" "server: h$(leader)"
refuses "the kubeconfig in use" laptop credential revoke admin
refuses 'node "nowhere" not found' laptop logs --node nowhere
refuses 'member "nobody" not found' laptop member remove nobody
refuses "--crun is not supported" laptop check --node h17 --crun /bin/false
refuses "needs the name of a node" laptop image prune --node ''

# Files are the laptop's.
laptop backup state.backup
laptop secrets export > secrets.key
contains "the backup" "$(laptop backup verify state.backup --secrets-key secrets.key -o json)" '"decrypted": true'
refuses "ask on one of the servers" laptop backup state.backup --node h17
laptop backup verify state.backup --secrets-key secrets.key
laptop image load - --name example.com/sent:1 --node h17 < "$WORK/demo.tar"
contains "images" "$(laptop image ls --node h17)" example.com/sent:1
laptop image rm example.com/sent:1 --node h17

# As root, an image is loaded into the laptop's own store, where the other image commands then stay. For the rest it is still no device.
# shellcheck disable=SC2016
as_root=$(host 20 env KUBECONFIG=/run/home/.kube/config unshare -m sh -ec \
  'mount -t tmpfs none /var/lib; /run/program image load "$1" --name example.com/local:1; /run/program status; /run/program image rm example.com/local:1 || true' - "$WORK/demo.tar" 2>&1)
contains "a load as root" "$as_root" "give --node"
contains "a removal as root" "$as_root" "rm needs the running server or agent"
contains "the status after it" "$as_root" "server: h$follower"

token=$(laptop token create --ttl 1h)
laptop token revoke "$token"
audit=$WORK/h$follower/data/audit.log
eventually 20 grep '"subresource":"token-revoke"' "$audit"
grep '"username":"admin".*"name":"h17".*"subresource":"image-load"' "$audit"
lacks "the audit log" "$(cat "$audit")" "${token##*.}"

# Several files, contexts, and a credential plugin.
k -n "$NS" create serviceaccount reader
printf '#!/bin/sh\necho "{\\"status\\":{\\"token\\":\\"%s\\"}}"\n' "\$1\$REST" > plugin
chmod +x plugin
secret=$(k -n "$NS" create token reader)
cat > second << END
current-context: reader
contexts:
- {name: reader, context: {cluster: $(k config view -o 'jsonpath={.clusters[0].name}'), user: reader}}
users:
- {name: reader, user: {exec: {command: ./plugin, args: [${secret:0:9}], env: [{name: REST, value: ${secret:9}}]}}}
END
reader() { CONFIGS=absent:.kube/config:second laptop "$@" --context reader; }
CONFIGS=.kube/config:second laptop member list
CONFIGS=second:.kube/config refuses "$NS:reader\" cannot create resource \"commands/member-list\"" laptop member list
refuses 'no context "typo"' laptop status --context typo

# A permission names a command, and may name a node. The node proxy is no way around it.
k apply -f - << END
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: $NS}
rules:
- {apiGroups: [coracle.io], resources: [commands/logs], resourceNames: [h17], verbs: [create]}
- {apiGroups: [coracle.io], resources: [commands/volume-ls], verbs: [create]}
- {apiGroups: [""], resources: [nodes/proxy], verbs: ["*"]}
END
k create clusterrolebinding "$NS" --clusterrole "$NS" --serviceaccount "$NS:reader"
eventually 10 reader logs --node h17
contains "claims" "$(reader volume ls)" NAMESPACE
refuses forbidden reader logs --node h1
refuses forbidden reader diagnostics --node h17
for url in "6443/api/v1/nodes/h1/proxy" 10250; do
  contains "by $url" "$(curl -ksS --http1.1 -m 30 -X POST -H "Authorization: Bearer $secret" -H 'Connection: Upgrade' -H 'Upgrade: coracle-command' \
    -H 'X-Forwarded-For;' "https://$(url_host 1):$url/apis/coracle.io/v1/commands/h1/secrets-export")" "only through the API"
done
# Released versions let the owner of kube-system's Secrets create tokens.
k -n kube-system create role "$NS" --verb create --resource secrets
k -n kube-system create rolebinding "$NS" --role "$NS" --serviceaccount "$NS:reader"
reader token create --ttl 1m
k -n kube-system delete role,rolebinding "$NS"
k create clusterrolebinding "$NS-edit" --clusterrole edit --serviceaccount "$NS:reader"
refuses commands/token-create reader token create
k delete clusterrolebinding "$NS" "$NS-edit"

# Followers of the log are limited, leave room for other commands, and end with their clients.
followers() { host 17 pgrep -cf 'exe logs' || [ $? = 1 ]; }
for n in 1 2 3 4; do laptop logs -f --node h17 > "followed.$n" & done
eventually_equal 10 4 followers
refuses "too many commands" laptop logs --node h17
laptop health --node h17
k -n "$NS" run later --image 127.0.0.1:1/later --overrides '{"spec": {"nodeName": "h17"}}'
eventually 10 grep later followed.4
k -n "$NS" delete pod later --now
stop_laptop_commands
eventually_equal 10 0 followers

# A device whose daemon is down is not healthy, whatever its KUBECONFIG reaches.
host 17 kill -ABRT "$(daemon_pid 17)"
eventually 10 daemon_gone 17
refuses "cannot connect to a daemon" host 17 "$CORACLE" health
# The end of its log survives the reboot.
for n in 16 17; do crash "$n"; done
for n in 16 17; do boot "$n"; done
make_site 16 17
start_agent 17
eventually 30 laptop logs --node h17
lacks "this run" "$(laptop logs --node h17)" crashed
contains "the run before" "$(laptop logs --node h17 --previous)" later
contains "its end" "$(laptop logs --node h17 --previous | tail -n 1)" "crashed signal=6"
crash 17
k delete node h17
