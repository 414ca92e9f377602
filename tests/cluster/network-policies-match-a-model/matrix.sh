# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154
# Sourced by a case: starts six Pods on the hosts $server and $agent, and runs matrix.py.
# The case removes the Pods, the policies and the routes of protocol 99.
ks 1 create namespace "$NS-b"
for n in $server $agent; do
  ranges=$(ks 1 get node "h$n" -o 'jsonpath={.spec.podCIDRs[*]}')
  six=$(either "fd30::$n" "$(address "$n")")
  ip route replace "${ranges% *}" via "$(address "$n")" proto 99
  ip route replace "${ranges#* }" via "$six" proto 99
  eventually_equal 15 "$six" ks 1 get node "h$n" -o "jsonpath={.status.addresses[$(either 1 0)].address}"
done
pod() {  # pod NAME NAMESPACE NODE PORT_NAMED_WEB [SCRIPT]
  cat << YAML
---
{apiVersion: v1, kind: Pod, metadata: {name: $1, namespace: $2, labels: {matrix: $1}}, spec: {nodeName: h$3, terminationGracePeriodSeconds: 0,
  containers: [{name: main, image: "coracle.local/demo:1", command: [sh, -c, "${5:-exec sleep 9999}"],
                ports: [{name: web, containerPort: $4}, {name: log, containerPort: 90, protocol: UDP}]}]}}
YAML
}
for each in "s1 $NS $server 80" "s2 $NS $server 81" "s3 $NS-b $server 90" "a1 $NS $agent 81" "a2 $NS-b $agent 80" "a3 $NS-b $agent 80"; do
  read -r name namespace node port <<< "$each"
  pod "$name" "$namespace" "$node" "$port"
  cat << YAML
---
{apiVersion: v1, kind: Service, metadata: {name: $name, namespace: $namespace, labels: {matrix: $name}},
 spec: {selector: {matrix: $name}, ipFamilyPolicy: PreferDualStack, ports: [{name: a, port: 80}, {name: b, port: 81}, {name: c, port: 90},
        {name: d, port: 80, protocol: UDP}, {name: e, port: 90, protocol: UDP}]}}
YAML
done | ks 1 create -f -
ks 1 wait --for=condition=Ready pod -A -l matrix --timeout=60s
(
  ulimit -n 4096
  python3 "$TOP/tests/cluster/network-policies-match-a-model/matrix.py" "${SEED:-1}" "${SEEDS:-6}" "$KUBECTL" --server "https://$(url_host 1):6443"
)
