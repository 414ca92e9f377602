# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A server that boots without an address and an agent with two uplinks, while their hosts' networks change.
# needs: curl
own_hosts 6 7
k6() { host 6 "$KUBECTL" --kubeconfig "$WORK/h6/kubeconfig" --request-timeout=10s "$@"; }
node_ip() { k6 get node "h$1" -o 'jsonpath={.status.addresses[0].address}'; }
condition() { k6 get node "h$1" -o "jsonpath={.status.conditions[?(@.type==\"$2\")].$3}"; }
web() {  # web N: a Pod on that node
  k6 run "web$1" --image coracle.local/demo:1 --labels app=web --overrides "{\"spec\":{\"nodeName\":\"h$1\"}}" -- \
    sh -c 'hostname > /www/index.html; exec httpd -f -p 8080 -h /www'
}
get() { host "$1" timeout 1 busybox wget -qO- "http://$2/"; }
for n in 6 7; do host $n "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data"; done

# A first start is refused on a LAN inside the ranges, before anything is changed.
host 6 sh -ec 'ip addr flush dev eth0 scope global; ip addr add 10.43.3.7/16 dev eth0'
# shellcheck disable=SC2046
refuses "service-cidr: 10.43.0.0/16 overlaps the network 10.43.0.0/16 of eth0" host 6 "$CORACLE" server $(common_options 6)
host 6 ip addr del 10.43.3.7/16 dev eth0

# Without an address, kubectl and Pods reach the API. The address is taken when it comes.
start_server 6
eventually 20 web 6
k6 wait --for=condition=Ready pod/web6 --timeout=60s
eventually 5 k6 exec web6 -- nc -w 1 10.43.0.1 443 -e true
host 6 ip addr add 172.30.0.6/24 dev eth0
eventually_equal 10 172.30.0.6 node_ip 6
eventually 5 k6 exec web6 -- nc -w 1 10.43.0.1 443 -e true

# The agent's default route is on a second uplink with a small MTU.
host 7 sh -ec 'ip link add usb0 mtu 1300 up type bridge; ip addr add 198.51.100.9/24 dev usb0; ip route add default dev usb0'
start_agent 7 --join 172.30.0.6 --token "$(token_on 6 create --role agent)"
eventually_equal 20 172.30.0.7 node_ip 7
web 7
k6 create service loadbalancer web --tcp 80:8080
k6 wait --for=condition=Ready pod/web7 --timeout=60s
pod7=$(k6 get pod web7 -o 'jsonpath={.status.podIP}')
pod6=$(k6 get pod web6 -o 'jsonpath={.status.podIP}')
mtu() { k6 exec web7 -- cat /sys/class/net/eth0/mtu; }
equal "the Pod's MTU" "$(mtu)" 1300
host 7 ip link set usb0 mtu 1400
eventually_equal 5 1400 mtu
# A LoadBalancer answers on the second uplink only if it is asked to.
eventually 10 get 7 172.30.0.7
! get 7 198.51.100.9 || fail "the LoadBalancer answers on the second uplink"
k6 patch service web -p '{"spec": {"externalIPs": ["198.51.100.9"]}}'
eventually 10 get 7 198.51.100.9

# Whatever is damaged on the agent comes back.
link=$(host 7 ip -o link show master coracle0 | sed 's/^[0-9]*: \([^@]*\).*/\1/')
works() { get 6 "$pod7:8080" && get 7 "$pod6:8080" && get 7 198.51.100.9 && host 7 ip route show 10.43.0.0/16 | grep -q coracle0; }
for damage in 'ip link del coracle0' 'ip link set coracle0 down' 'ip addr flush dev coracle0' 'ip route flush dev coracle0' \
  "ip link del $link" "ip link set $link nomaster" 'ip route flush proto 67' 'ip link set eth0 down; ip link set eth0 up' \
  'echo 0 > /proc/sys/net/ipv4/ip_forward' 'nft flush table ip coracle'; do
  echo "damage: $damage"
  host 7 sh -ec "$damage"
  begin=$(date +%s%N)
  eventually 2 works
  echo "repaired within $((($(date +%s%N) - begin) / 1000000)) ms"
done
lacks "the agent's log" "$(cat "$WORK/h7/log")" restarting

# What cannot be repaired is named, for as long as it lasts.
host 7 nft 'add table ip filter; add chain ip filter FORWARD { type filter hook forward priority 0; policy drop; }'
eventually_equal 5 ForwardingBlocked condition 7 NetworkDegraded reason
contains "coracle check" "$(host 7 "$CORACLE" check --data-dir "$WORK/h7/data" || true)" '"ip filter FORWARD" drops the traffic of Pods'
host 7 nft 'add rule ip filter FORWARD iifname coracle0 accept; add rule ip filter FORWARD oifname coracle0 accept'
eventually_equal 5 "" condition 7 NetworkDegraded reason
for foreign in "addr @ 169.254.7.7/16 dev $link" "route @ default dev $link metric 9" 'addr @ 192.0.2.7/24 dev coracle0' \
  'route @ 192.0.2.0/24 dev coracle0'; do
  host 7 sh -c "ip ${foreign/@/add}"
  eventually_equal 5 ForeignConfiguration condition 7 NetworkDegraded reason
  contains "coracle check" "$(host 7 "$CORACLE" check --data-dir "$WORK/h7/data" || true)" 'another program added'
  host 7 sh -c "ip ${foreign/@/del}"
  eventually_equal 5 "" condition 7 NetworkDegraded reason
done
for foreign in "addr @ ${pod7%.*}.77/24 dev coracle0" "route @ ${pod7%.*}.128/25 dev usb0"; do
  host 7 sh -c "ip ${foreign/@/add}"
  eventually_equal 5 RangeOverlap condition 7 NetworkDegraded reason
  contains "coracle status" "$(on 6 status)" "lies in this node's Pod range"
  host 7 sh -c "ip ${foreign/@/del}"
  eventually_equal 5 "" condition 7 NetworkDegraded reason
done

# A network of the host that appears inside the node's Pod range wins.
host 7 ip addr add "${pod7%.*}.57/24" dev usb0
eventually_equal 5 False condition 7 Ready status
contains "the reason" "$(condition 7 Ready message)" "overlaps the network ${pod7%.*}.0/24 of usb0"
contains "the route to its router" "$(host 7 ip route get "${pod7%.*}.1")" "dev usb0"
host 7 ip addr del "${pod7%.*}.57/24" dev usb0
eventually_equal 5 True condition 7 Ready status
eventually 2 works

# What an external load balancer asks.
k6 patch service web -p '{"spec":{"externalTrafficPolicy":"Local"}}'
health_port=$(k6 get service web -o 'jsonpath={.spec.healthCheckNodePort}')
health() { curl -s -o /dev/null -w '%{http_code}' --max-time 5 "http://172.30.0.$1"; }
k6 label pod web6 app-
eventually_equal 5 503 health "6:$health_port"
eventually_equal 5 200 health "7:$health_port"
equal /healthz "$(health 7:10256/healthz)" 200
refuses "provided port is already allocated" k6 create service nodeport second --tcp 80 --node-port "$health_port"
k6 patch service web -p '{"spec":{"externalTrafficPolicy":"Cluster"}}'
equal "the port goes with the policy" "$(k6 get service web -o 'jsonpath={.spec.healthCheckNodePort}')" ""

# Source ranges restrict the load balancer, and another controller's status stays.
k6 patch service web -p '{"spec":{"externalIPs":null,"loadBalancerSourceRanges":["203.0.113.0/24"]}}'
is_dropped() { ! timeout 1 busybox wget -qO- http://172.30.0.7/; }
eventually 5 is_dropped
k6 patch service web -p '{"spec":{"loadBalancerSourceRanges":["172.30.0.0/24"]}}'
eventually 5 busybox wget -qO- http://172.30.0.7/
k6 patch service web --subresource status -p '{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.50"}]}}}'
is_left_alone() { k6 get events --field-selector reason=ManagedElsewhere | grep -q service/web; }
eventually 5 is_left_alone
equal "the status" "$(k6 get service web -o 'jsonpath={.status.loadBalancer.ingress[*].ip}')" 192.0.2.50
