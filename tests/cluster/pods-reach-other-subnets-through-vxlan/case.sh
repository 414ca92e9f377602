# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Hosts 6 and 7 share a link. Host 8 is behind the router 9, which has no route to any Pod.
# needs: bridge
# needs IPv4: it tests dual stack
own_hosts 6 7 8 9
ip link set p8 netns "$(cat "$WORK/h9/init")"
host 9 sh -ec 'ip addr add 172.31.0.9/24 dev p8; ip link set p8 up; echo 1 > /proc/sys/net/ipv4/ip_forward'
renumber 8 172.31.0.8
host 8 sh -ec 'ip addr del fd30::8/64 dev eth0; ip route add default via 172.31.0.9'
for n in 6 7; do host $n ip route add 172.31.0.0/24 via 172.30.0.9; done
k6() { host 6 "$KUBECTL" --kubeconfig "$WORK/h6/kubeconfig" --request-timeout=10s "$@"; }
web() {  # web N: a Pod on that node, which serves its name, a large file and the client's address
  host "$1" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$1/data" --run-dir /run/coracle
  # shellcheck disable=SC2016
  eventually 20 k6 run "web$1" --image coracle.local/demo:1 --overrides "{\"spec\":{\"nodeName\":\"h$1\"}}" -- sh -c \
    'cd /www; hostname > index.html; cp /bin/busybox large; mkdir cgi-bin
     printf "#!/bin/sh\necho; echo \$REMOTE_ADDR" > cgi-bin/client; chmod +x cgi-bin/client; exec httpd -f -p [::]:8080'
}
pod_ip() { k6 get pod "web$1" -o "jsonpath={.status.podIPs[$2].ip}"; }
in_pod() { k6 exec "web$1" -- "${@:2}"; }
get() { in_pod "$1" timeout 2 wget -qO- "http://$2"; }
node_get() { host "$1" timeout 1 busybox wget -qO- "http://$2"; }
mtu() { in_pod "$1" cat /sys/class/net/eth0/mtu; }
traces() { host "$1" sh -c 'ip -o link show type vxlan; nft list tables' | grep -c 'vx.coracle0\|coracle_tunnel' || true; }

start_server 6 --cluster-cidr 10.42.0.0/16,fd42::/48 --service-cidr 10.43.0.0/16,fd43::/112
eventually 20 k6 get --raw /readyz
token=$(token_on 6 create --role agent --uses 2)
start_agent 7 --join 172.30.0.6 --token "$token"
eventually 20 k6 wait --for=condition=Ready node/h7
for n in 6 7; do web $n; done
k6 wait --for=condition=Ready pod --all --timeout=60s
eventually_equal 10 web7 get 6 "$(pod_ip 7 0):8080"
equal "a tunnel between neighbours" "$(traces 6) $(traces 7) $(mtu 6)" "0 0 1500"

start_agent 8 --join 172.30.0.6 --token "$token"
eventually 20 k6 wait --for=condition=Ready node/h8
web 8
k6 expose pod web8 --port 80 --target-port 8080 --type NodePort --overrides '{"spec":{"ipFamilyPolicy":"RequireDualStack"}}'
k6 wait --for=condition=Ready pod/web8 --timeout=60s
four6=$(pod_ip 6 0) six6=$(pod_ip 6 1) four8=$(pod_ip 8 0) six8=$(pod_ip 8 1)
for n in 6 8; do eventually_equal 5 1450 mtu $n; done
contains "the way to a neighbour" "$(host 6 ip route get "$(pod_ip 7 0)")" "via 172.30.0.7 dev eth0"
eventually_equal 10 "[::ffff:$four6]" get 6 "$four8:8080/cgi-bin/client"
eventually_equal 10 "[$six8]" get 8 "[$six6]:8080/cgi-bin/client"
large=$(md5sum < "$(command -v busybox)")
read -r cluster4 cluster6 node_port <<< "$(k6 get service web8 -o 'jsonpath={.spec.clusterIPs[*]} {.spec.ports[0].nodePort}')"
for address in "$cluster4" "[$cluster6]"; do
  eventually_equal 10 web8 node_get 7 "$address"
  equal "a large file from $address" "$(in_pod 7 sh -c "wget -qO- http://$address/large | md5sum")" "$large"
done
for address in 172.30.0.7 "[fd30::7]"; do eventually_equal 5 web8 node_get 9 "$address:$node_port"; done
in_pod 6 ping -c 1 -s 4000 "$four8"
host 8 ip link set eth0 mtu 1400
eventually_equal 5 1350 mtu 8
equal "conditions" "$(k6 get nodes -o 'jsonpath={..conditions[?(@.type=="NetworkDegraded")].message}')" ""

# A policy sees the Pods' own addresses.
k6 create -f - << 'YAML'
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: from-6},
 spec: {podSelector: {matchLabels: {run: web8}}, ingress: [{from: [{podSelector: {matchLabels: {run: web6}}}]}]}}
YAML
is_dropped() { ! in_pod 7 timeout 0.5 wget -qO- "http://$1"; }
for address in "$cluster4" "[$cluster6]"; do
  eventually 5 is_dropped "$address"
  eventually_equal 5 web8 get 6 "$address"
done
k6 delete networkpolicy from-6

# Of the same packet from the router, from a Pod of a peer and from a peer, only the last enters the tunnel.
send() {  # send N SOURCE_MAC_BYTE [COMMAND THAT ENTERS A POD...]
  host "$1" "${@:3}" python3 -c 'import socket, sys
frame = bytes.fromhex("0800000000109200 ffffffffffff 0200000000" + sys.argv[1] + "88b6") + bytes(50)
socket.socket(socket.AF_INET, socket.SOCK_DGRAM).sendto(frame, ("172.31.0.8", 8472))' "$2"
}
host 8 nft 'add table netdev seen; add set netdev seen macs { type ether_addr; flags dynamic; }
  add chain netdev seen in { type filter hook ingress device "vx.coracle0" priority 0; }
  add rule netdev seen in ether type 0x88b6 add @macs { ether saddr }'
seen() { host 8 nft list set netdev seen macs | grep -o '02:00:[0-9:]*' | paste -sd' '; }
send 9 09
send 7 77 nsenter -n -t "$(host 7 pgrep -o httpd)"
send 7 07
eventually_equal 5 02:00:00:00:00:07 seen
host 8 nft delete table netdev seen

works() { node_get 6 "$four8:8080" && node_get 6 "[$six8]:8080" && [ "$(traces 8)" = 2 ]; }
for damage in 'ip link del vx.coracle0' 'ip link set vx.coracle0 down' 'ip route flush dev vx.coracle0; ip addr flush dev vx.coracle0' \
  'ip neigh flush dev vx.coracle0 nud all' 'bridge fdb del 0a:58:0a:2a:00:00 dev vx.coracle0' 'nft flush ruleset'; do
  host 8 sh -ec "$damage"
  begin=$(date +%s%N)
  eventually 2 works
  timed "repair after $damage" $((($(date +%s%N) - begin) / 1000000)) 14000
done

# The tunnel outlives its daemon, whose successor leaves it as it is. It goes with its last peer, and with `coracle stop`.
link=$(host 8 ip -o link show vx.coracle0 | cut -d: -f1)
stop_daemon 8
works
start_agent 8
eventually_equal 10 web6 get 8 "$four6:8080"
equal "the link's index" "$(host 8 ip -o link show vx.coracle0 | cut -d: -f1)" "$link"
host 8 "$CORACLE" stop --now --data-dir "$WORK/h8/data" --run-dir /run/coracle --pid-file "$WORK/h8/coracle.pid" --cgroup-parent "$CGROUP_PARENT-h8"
equal "what is left after a stop" "$(traces 8)" 0
k6 delete node h8
for n in 6 7; do eventually_equal 5 0 traces $n; done
eventually_equal 5 1500 mtu 7
