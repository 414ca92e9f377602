# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: musl-gcc
# A server with a modem beside its LAN and a resolver on loopback, and an agent that has the network options.
own_hosts 6 7
here=$TOP/tests/field/$CASE
export KUBECONFIG=$WORK/h6/kubeconfig
node_ip() { ks 6 get node "h$1" -o 'jsonpath={.status.addresses[0].address}'; }
musl-gcc -static -o "$WORK/h6/lookup" "$here/lookup.c"
for n in 6 7; do
  host $n "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$n/data"
  host $n sh -ec "ip link add wwan0 up type bridge; ip addr add 198.51.100.$n/24 dev wwan0; ip route add default dev wwan0"
  host $n python3 "$here/name_server.py" 127.0.0.53 53 192.0.2.$n < /dev/null > /dev/null 2>&1 &
  disown $!
done
host 6 python3 "$here/name_server.py" "$(address 6)" 5353 192.0.2.53 < /dev/null > /dev/null 2>&1 &
disown $!
printf '\xef\xbb\xbfnameserver 127.0.0.53\r\nsearch site.example\r\n' > "$WORK/h6/resolv.conf"
dns=(--resolv-conf "$WORK/h6/resolv.conf" --dns-stub "plant.example=$(address 6):5353" --dns-host plc1.example=192.0.2.77)

# Both take their LAN address. `join` is a list of which only a name leads to a server.
start_server 6 "${dns[@]}"
eventually_equal 20 "$(address 6)" node_ip 6
echo "$(address 6) gw.example" > "$WORK/h7/hosts"
host 7 mount --bind "$WORK/h7/hosts" /etc/hosts
start_agent 7 --join 172.30.0.99,gw.example --token "$(token_on 6 create)" --pod-mtu 1400 "${dns[@]}"
eventually_equal 60 "$(address 7)" node_ip 7
for policy in ClusterFirst Default; do
  ks 6 apply -f - << END
apiVersion: v1
kind: Pod
metadata: {name: ${policy,,}}
spec:
  nodeName: h7
  dnsPolicy: $policy
  containers: [{name: main, image: coracle.local/demo:1, command: [sleep, "4711"], volumeMounts: [{name: lookup, mountPath: /lookup}]}]
  volumes: [{name: lookup, hostPath: {path: $WORK/h6/lookup}}]
END
done
ks 6 wait --for=condition=Ready pod --all --timeout=60s

lookup() { ks 6 exec "$1" -- /lookup "$2"; }
for pod in clusterfirst default; do
  lacks "resolv.conf" "$(ks 6 exec $pod -- cat /etc/resolv.conf)" 127.0.0.53
  eventually_equal 10 192.0.2.7 lookup $pod www.outside.example
  equal "a stub domain" "$(lookup $pod robot.plant.example)" 192.0.2.53
  equal "a host entry" "$(lookup $pod plc1.example)" 192.0.2.77
done
equal "a Service" "$(lookup clusterfirst kubernetes)" 10.43.0.1

# The MSS that a peer sees follows pod-mtu, and a route that is narrower.
equal "the Pod's MTU" "$(ks 6 exec default -- cat /sys/class/net/eth0/mtu)" 1400
python3 -c 'import socket
server = socket.create_server(("172.30.0.254", 4711))
while True:
    with server.accept()[0] as client:
        client.sendall(b"%d" % client.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG))' &
peer=$!
clean_up() { kill $peer; drop_own_hosts "$1"; }
trap 'clean_up $?' EXIT
mss() { ks 6 exec default -- nc -w 3 172.30.0.254 4711; }
eventually_equal 10 1348 mss  # less 40 bytes of headers and 12 of timestamps
host 7 ip route add 172.30.0.254 dev eth0 mtu 1200
equal "the clamped MSS" "$(mss)" 1148

# Damage is repaired although its notification was lost in an overflow.
pause_daemon 7
seq 0 9999 | awk '{print "route add 203.0." int($1 / 250) "." $1 % 250 " dev wwan0"}' | host 7 ip -batch -
host 7 ip link del coracle0
resume_daemon 7
eventually 10 mss

# The LAN flaps, and the node does not move to the modem.
for _ in 1 2 3; do host 7 sh -ec 'ip link set eth0 down; sleep 0.5; ip link set eth0 up; sleep 0.5'; done
eventually 30 mss
lacks "the agent's log" "$(cat "$WORK/h7/log")" restarting

# Without a server and without a resolver, names of the cluster and host entries still resolve.
in_pod() { host 7 nsenter -t "$(host 7 pgrep -of '^sleep 4711')" -m -n -r /lookup "$1"; }
ks 6 delete pod default --grace-period 1
stop_daemon 6
host 7 nft 'add table ip offline; add chain ip offline out { type filter hook output priority 0; }; add rule ip offline out ip daddr 127.0.0.53 drop'
for name in kubernetes.default kubernetes.default.svc.cluster.local; do eventually_equal 10 10.43.0.1 in_pod $name; done
eventually_equal 10 192.0.2.77 in_pod plc1.example

# node-interface overrides the choice.
start_server 6 --node-interface wwan0
eventually_equal 20 198.51.100.6 host 6 "$KUBECTL" get node h6 -o 'jsonpath={.status.addresses[0].address}'
