# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Six Pods on a server and an agent, in both families. SEED and SEEDS choose the random policies.
server=${SERVERS##* } agent=${AGENTS##* }
for n in $server $agent; do host "$n" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data"; done
trap 'ip route flush proto 99; ip -6 route flush proto 99; ks 1 delete networkpolicies -A --all; ks 1 delete pods -A -l matrix --wait=false' EXIT
. "$TOP/tests/cluster/network-policies-match-a-model/matrix.sh"
for n in $server $agent; do host "$n" nft list ruleset > /dev/null; done

# A Pod's first packet meets the policy: at its creation, after a flush, and after a reboot without any server.
ks 1 -n "$NS" delete networkpolicies --all
ks 1 -n "$NS" create -f - << YAML
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: only-dns}
spec:
  podSelector: {matchLabels: {matrix: first}}
  policyTypes: [Egress]
  egress:
  - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}, podSelector: {matchLabels: {k8s-app: kube-dns}}}]
    ports: [{protocol: UDP, port: 53}]
YAML
pod first "$NS" "$agent" 80 \
  "ping -c 1 -W 1 $(lan_address 254) || echo dropped; nslookup -type=$(either a aaaa) kubernetes.default.svc.cluster.local | grep -q $(either 10.43.0.1 fd43::1)$ && echo resolved; exec sleep 9999" |
  ks 1 create -f -
uid=$(ks 1 -n "$NS" get pod first -o 'jsonpath={.metadata.uid}')
outcomes() { cat "$WORK/h$agent/data/pods/$uid"/logs/main/*.log | grep -oE '(100% packet loss|resolved)' | paste -sd,; }
eventually_equal 10 "100% packet loss,resolved" outcomes
has_rules() { host "$agent" nft list table "$(either ip ip6)" coracle_policy | grep -q 'udp dport 10053 accept'; }
host "$agent" nft flush ruleset
eventually 2 has_rules
eventually 10 grep -q '"name":"first"' "$WORK/h$agent/data/memory"
eventually 10 grep -q kube-system "$WORK/h$agent/data/policy-peers"
crash "$agent"
boot "$agent"
# shellcheck disable=SC2086
cut_off "$agent" $SERVERS
start_agent "$agent"
eventually_equal 20 "100% packet loss,resolved,100% packet loss,resolved" outcomes
mend "$agent"

# Without policies no table is left.
ks 1 delete networkpolicies -A --all
has_no_table() { ! host "$1" nft list tables | grep -q coracle_policy; }
for n in $server $agent; do eventually 20 has_no_table "$n"; done
