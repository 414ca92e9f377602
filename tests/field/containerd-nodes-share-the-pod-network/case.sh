# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016
# needs: containerd
# Two agents with containerd: Pod network, Services, DNS and NetworkPolicy between them, and a boot without any server.
. "$TOP/tests/cri/hosts.sh"
. "$TOP/tests/cluster/static_pods.sh"
server=6 agent=7  # the names that matrix.sh has for its two hosts
own_hosts 6 7
clean_up() {
  ip route flush proto 99
  ip -6 route flush proto 99
  ks 1 delete networkpolicies -A --all
  ks 1 delete nodes h6 h7 --ignore-not-found
}
trap 'drop_own_hosts $?; clean_up' EXIT
token=$(new_token agent)
start() {
  start_agent "$1" --join "$(address 2)" --token "$token" --pod-manifest-path "$WORK/h$1/pods" \
    --container-runtime-endpoint unix:///run/containerd/containerd.sock
}
for n in 6 7; do start_containerd_on "$n"; start "$n"; done
eventually 30 k wait --for=condition=Ready node/h6 node/h7

echo 'real packets, directly and through Services, against the model of NetworkPolicy'
SEEDS=${SEEDS:-3}
. "$TOP/tests/cluster/network-policies-match-a-model/matrix.sh"
ks 1 delete networkpolicies -A --all
ks 1 delete pods -A -l matrix

echo 'a name, a NodePort and a host port lead to a static Pod of the other node'
mkdir "$WORK/h6/pods"
static_pod web hello > "$WORK/h6/pods/web.yaml"
kn create service nodeport web --tcp=80:8080 --node-port=30080
kn create -f - << YAML
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: client}, spec: {podSelector: {matchLabels: {matrix: client}},
  policyTypes: [Egress], egress: [{to: [{podSelector: {matchLabels: {app: web}}}]}, {ports: [{protocol: UDP, port: 53}]}]}}
YAML
eventually_equal 30 hello fetch 1 "$(address 7):30080"
eventually_equal 10 hello fetch 1 "$(address 6):8080"
pod client "$NS" 7 80 'ping -c 1 -W 1 172.30.0.254 > /dev/null || echo dropped; until wget -qO- http://web; do sleep 1; done; exec sleep 9999' |
  k create -f -
eventually_equal 30 $'dropped\nhello' kn logs client

echo 'both lose power and boot without a server, one of them before its runtime'
uid=$(kn get pod client -o 'jsonpath={.metadata.uid}')
eventually 20 grep -q '"name":"client"' "$WORK/h7/data/memory"
eventually 20 grep -q "$(kn get pod web-h6 -o 'jsonpath={.status.podIP}')" "$WORK/h7/data/policy-peers"
for n in 6 7; do
  crash "$n"
  boot "$n"
  # shellcheck disable=SC2086
  cut_off "$n" $SERVERS
done
start 7
for n in 6 7; do start_containerd_on "$n"; done
start 6
second_log() { cut -d' ' -f4- "$WORK/h7/data/pods/$uid/logs/main/1.log" | grep -x 'dropped\|hello'; }
eventually 30 second_log
eventually_equal 30 hello fetch 7 "$(address 6):8080"
for n in 6 7; do mend "$n"; done
eventually_equal 60 $'dropped\nhello' second_log
eventually_equal 30 1 kn get pod client -o 'jsonpath={.status.containerStatuses[0].restartCount}'
kn delete pod client
rm "$WORK/h6/pods/web.yaml"
for n in 6 7; do eventually_equal 30 '' host "$n" ctr -n k8s.io containers list -q; done
