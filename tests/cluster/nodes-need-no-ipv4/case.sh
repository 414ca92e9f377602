# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Two servers share a link, and the agent 8 is behind the router 9. It has further addresses, which the kernel prefers as sources.
# needs: curl
# shellcheck disable=SC2034
FAMILY=6
. "$TOP/tests/cluster/nat.sh"
. "$TOP/tests/cluster/static_pods.sh"
own_hosts 6 7 8 9
ip link set p8 netns "$(cat "$WORK/h9/init")"
add_address 9 fd31::9 p8
host 9 ip link set p8 up
enable_forwarding 9
renumber 8 fd31::8
add_address 8 fd31::88
host 8 ip route add default via fd31::9
for n in 6 7; do host $n ip route add fd31::/64 via fd30::9; done
for n in 6 8; do import_demo $n; done
export KUBECONFIG=$WORK/h6/kubeconfig
in_pod() { k exec "web$1" -- "${@:2}"; }
get() { in_pod "$1" timeout 3 wget -qO- "http://$2"; }
field() { k get "$1" -o "jsonpath={$2}"; }

printf 'nameserver %s\n' 172.30.0.9 fd30::9 > "$WORK/h6/resolv.conf"
start_server 6 --resolv-conf "$WORK/h6/resolv.conf" --api-vip fd30::100 --load-balancer-pool fd30::101
eventually 20 is_ready 6
token=$(token_on 6 create --role server --uses 3)
host 7 ip addr add 172.30.0.7/24 dev eth0  # which it must not give to the others
start_server 7 --join "https://[fd30::100]:6443" --token "$token"
start_agent 8 --join fd30::6 --token "$token"
eventually 30 nodes_ready 7 3
contains "the members" "$(on 6 member list)" "[fd30::7]:6444"
equal "the nodes' addresses" "$(field nodes '..addresses[?(@.type=="InternalIP")].address')" "fd30::6 fd30::7 fd31::8"

for n in 6 8; do
  eventually 20 k get serviceaccount default
  k create -f - << END
apiVersion: v1
kind: Pod
metadata: {name: web$n, labels: {run: web$n}}
spec:
  nodeName: h$n
  containers:
  - name: web
    image: coracle.local/demo:1
    command: [sh, -c, "cd /www; hostname > index.html; cp /bin/busybox large; exec httpd -f -p 8080"]
    readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1}
END
done
k run web0 --image coracle.local/demo:1 --overrides '{"spec":{"nodeName":"h6","dnsPolicy":"Default"}}' -- sleep 9999
k expose pod web8 --port 80 --target-port 8080 --type LoadBalancer
k wait --for=condition=Ready pod --all --timeout=60s
equal "a Pod's addresses" "$(field pod/web6 '.status.podIPs[*].ip')" fd42::2
equal "name servers that a Pod can reach" "$(in_pod 0 cat /etc/resolv.conf | xargs)" "nameserver fd43::a nameserver fd30::9"
equal "the API's variable" "$(in_pod 8 env | grep ^KUBERNETES_PORT=)" "KUBERNETES_PORT=tcp://[fd43::1]:443"
eventually_equal 10 web8 get 6 web8
eventually_equal 10 web8 curl -s -m 2 "http://[fd30::101]"
eventually_equal 10 ok host 8 curl -s -m 5 --cacert "$WORK/h6/data/pki/ca.crt" "https://[fd43::1]/readyz"
equal "the agent's own port" "$(host 6 curl -s -m 5 -o /dev/null -w '%{http_code}' --cacert "$WORK/h6/data/pki/ca.crt" "https://[fd31::8]:10250/pods")" 401
refuses "IPv4 is not configured on this cluster" k create service clusterip four --tcp 80 --clusterip 10.43.0.5
k create -f - <<< '{apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, metadata: {name: more}, spec: {cidrs: ["fd44::/112"]}}'
k expose pod web6 --port 80 --target-port 8080 --cluster-ip fd44::5
eventually_equal 10 web6 fetch 8 "[fd44::5]"

large=$(md5sum < "$(command -v busybox)")
eventually_equal 5 1430 in_pod 8 cat /sys/class/net/eth0/mtu
equal "a large file" "$(in_pod 6 sh -c 'timeout 20 wget -qO- http://web8/large | md5sum')" "$large"
# No Pod can have an MTU below 1280, so TCP needs smaller segments.
host 8 ip link set eth0 mtu 1280
host 9 ip link set p8 mtu 1280
eventually_equal 5 1280 in_pod 8 cat /sys/class/net/eth0/mtu
for n in 6 8; do
  equal "a large file on a narrow link" "$(in_pod $n sh -c "timeout 20 wget -qO- http://web$((14 - n))/large | md5sum")" "$large"
done
host 8 sh -c 'nft flush ruleset; ip link del vx.coracle0'
eventually_equal 10 web6 get 8 web6
contains "the tunnel's peers" "$(host 8 nft list set ip6 coracle_tunnel peers)" fd30::6
equal "conditions" "$(field nodes '..conditions[?(@.type=="NetworkDegraded")].message')" ""

k create -f - <<< '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: only-dns}, spec: {podSelector: {}, policyTypes: [Egress],
  egress: [{to: [{namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kube-dns}}}], ports: [{protocol: UDP, port: 53}]}]}}'
is_dropped() { ! in_pod 8 timeout 0.5 wget -qO- http://web6; }
eventually 10 is_dropped
contains "DNS under a policy" "$(in_pod 8 nslookup -type=aaaa web6.default.svc.cluster.local)" fd44::5

host 8 "$CORACLE" stop --now --data-dir "$WORK/h8/data" --run-dir /run/coracle --pid-file "$WORK/h8/coracle.pid" --cgroup-parent "$CGROUP_PARENT-h8"
lacks "what is left after a stop" "$(host 8 sh -c 'nft list tables; ip -6 route')" coracle
