# SPDX-License-Identifier: GPL-2.0-or-later
# IPv6 beside IPv4, from node to node: the cluster's servers were started with two networks of each kind.
# needs IPv4: it tests dual stack
first=${SERVERS%% *} there=${AGENTS%% *} here=${AGENTS##* }
kf() { ks "$first" -n "$NS" "$@"; }
for n in $there $here; do
  host "$n" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data" --run-dir /run/coracle > /dev/null
done
pod() {  # pod NAME HOST COMMAND
  cat <<P
apiVersion: v1
kind: Pod
metadata: {name: $1, labels: {app: $1}}
spec:
  nodeName: h$2
  terminationGracePeriodSeconds: 0
  containers: [{name: main, image: "coracle.local/demo:1", command: [sh, -c, "$3"]}]
---
P
}
service() {  # service NAME SPEC
  cat <<S
apiVersion: v1
kind: Service
metadata: {name: $1}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}], $2}
---
S
}
{
  pod web "$there" "echo page > /www/index.html; exec httpd -f -p [::]:8080 -h /www"
  pod client "$here" "exec sleep 1000"
  service both "type: NodePort, ipFamilyPolicy: RequireDualStack"
  service six "ipFamilies: [IPv6]"
  service local "type: NodePort, ipFamilyPolicy: RequireDualStack, externalTrafficPolicy: Local"
  service headless "clusterIP: None, ipFamilyPolicy: PreferDualStack"
  service four ""
} | kf apply -f - > /dev/null
kf wait --for=condition=Ready pod/web pod/client --timeout=60s
get() { kf get "$1" -o "jsonpath=$2"; }
from_client() { kf exec client -- "$@"; }
page() { from_client timeout 3 wget -q -O - "$1"; }

# A node's part of each network, a pod's address of each part.
equal "parts of the node" "$(get "node/h$there" '{.spec.podCIDRs[*]}' | wc -w)" 2
equal "addresses of the node" "$(get "node/h$there" '{.status.addresses[?(@.type=="InternalIP")].address}')" "$(address "$there") fd30::$there"
read -r four six <<< "$(get pod/web '{.status.podIPs[*].ip}')"
equal "first address" "$four" "$(get pod/web '{.status.podIP}')"
contains "second address" "$six" fd42:
equal "page by pod address" "$(page "http://[$six]:8080/")" page

# Services: addresses of the families asked for, by name and from outside.
read -r _ virtual <<< "$(get service/both '{.spec.clusterIPs[*]}')"
contains "second cluster IP" "$virtual" fd43:
eventually_equal 10 page page "http://[$virtual]/"
eventually_equal 10 page page "http://six/"
equal "families of six" "$(get service/six '{.spec.clusterIPs[*]} {.spec.ipFamilyPolicy}')" "$(get service/six '{.spec.clusterIP}') SingleStack"
equal "families of four" "$(get service/four '{.spec.ipFamilies[*]} {.spec.ipFamilyPolicy}')" "IPv4 SingleStack"
contains "AAAA of both" "$(from_client nslookup -type=aaaa "both.$NS.svc.cluster.local")" "$virtual"
contains "AAAA of headless" "$(from_client nslookup -type=aaaa "headless.$NS.svc.cluster.local")" "$six"
contains "name of the address" "$(from_client nslookup "$virtual")" "both.$NS.svc.cluster.local"
port=$(get service/both '{.spec.ports[0].nodePort}')
for n in $first $there; do
  eventually_equal 10 page curl -s -m 3 "http://[fd30::$n]:$port/"
  eventually_equal 10 page curl -s -m 3 "http://$(url_host "$n"):$port/"
done

# A node without endpoints of a Service whose external policy is Local refuses who comes from outside, not its own.
port=$(get service/local '{.spec.ports[0].nodePort}')
for at in "$(address "$here")" "[fd30::$here]"; do
  eventually_equal 10 page page "http://$at:$port/"
  equal "page from the node" "$(host "$here" curl -s -m 3 "http://$at:$port/")" page
  curl -s -m 20 "http://$at:$port/" && fail "$at answered" || equal "from outside to $at" $? 7
done
types() { kf get endpointslices -l "kubernetes.io/service-name=$1" -o 'jsonpath={.items[*].addressType}' | tr ' ' '\n' | sort | paste -sd' '; }
eventually_equal 10 "IPv4 IPv6" types both
equal "slices of six" "$(types six)" IPv6

# A Service may give its second family back, and nobody answers there any more.
kf patch service both --type=merge -p '{"spec":{"ipFamilyPolicy":"SingleStack"}}' > /dev/null
equal "what it keeps" "$(get service/both '{.spec.clusterIPs[*]}')" "$(get service/both '{.spec.clusterIP}')"
eventually_equal 10 IPv4 types both
nobody_answers() { ! page "http://[$virtual]/"; }
eventually 10 nobody_answers

# A link that went down takes the ways to other nodes' pods with it; they are back soon after it.
host "$here" sh -ec "ip link set eth0 down; ip link set eth0 up; ip addr add fd30::$here/64 dev eth0 nodad"
eventually_equal 5 page page "http://$four:8080/"
eventually_equal 5 page page "http://[$six]:8080/"

# An agent that starts anew leaves pods and their addresses alone.
stop_daemon "$there"
equal "page without its agent" "$(page "http://[$six]:8080/")" page
start_agent "$there"
eventually 20 nodes_ready "$first" "$(echo $SERVERS $AGENTS | wc -w)"
equal "page after the restart" "$(page "http://six/")" page
equal "addresses after the restart" "$(get pod/web '{.status.podIPs[*].ip}')" "$four $six"

# A node whose kernel has no IPv6 serves IPv4.
stop_daemon "$there"
host "$there" mount -t tmpfs none /proc/sys/net/ipv6
start_agent "$there"
eventually 10 grep -q "the kernel does not support IPv6" "$WORK/h$there/log"
pod plain "$there" "exec sleep 1000" | kf apply -f - > /dev/null
kf wait --for=condition=Ready pod/plain --timeout=60s
equal "addresses without IPv6" "$(get pod/plain '{.status.podIPs[*].ip}' | wc -w)" 1
stop_daemon "$there"
host "$there" umount /proc/sys/net/ipv6
start_agent "$there"
eventually 20 nodes_ready "$first" "$(echo $SERVERS $AGENTS | wc -w)"
kf delete pod web client plain --wait=false > /dev/null
