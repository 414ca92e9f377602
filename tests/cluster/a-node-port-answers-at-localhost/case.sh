# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A node reaches a node port at 127.0.0.1 wherever the Pod runs, and no link accepts packets for loopback addresses.
# needs IPv4: node ports do not answer at ::1
here=${AGENTS%% *} there=${AGENTS##* }
k1() { ks "${SERVERS%% *}" -n "$NS" "$@"; }
host "$there" "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h$there/data" --run-dir /run/coracle > /dev/null
k1 create -f - << YAML
---
{apiVersion: v1, kind: Pod, metadata: {name: web, labels: {app: web}}, spec: {nodeName: h$there, terminationGracePeriodSeconds: 0,
 containers: [{name: main, image: "coracle.local/demo:1",
   command: [sh, -c, "mkdir /www; head -c 2000000 /dev/zero > /www/large; exec httpd -f -p 80 -h /www"]}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: NodePort, externalTrafficPolicy: Local, selector: {app: web},
 ports: [{port: 80, nodePort: 32000}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: echo}, spec: {type: NodePort, ports: [{port: 53, protocol: UDP, nodePort: 32001}]}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: echo, labels: {kubernetes.io/service-name: echo}},
 addressType: IPv4, ports: [{name: "", protocol: UDP, port: 5300}], endpoints: [{addresses: [172.30.0.254]}]}
YAML
fetched() { host "$1" curl -sS -m 5 -o /dev/null -w '%{size_download}' http://localhost:32000/large; }
for n in "$there" "$here"; do
  eventually_equal 20 2000000 fetched "$n"
  equal "links with route_localnet" "$(host "$n" sh -c 'cat /proc/sys/net/ipv4/conf/*/route_localnet | sort -u')" 0
done

python3 -c 'import socket
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(("172.30.0.254", 5300))
while True: server.sendto(*server.recvfrom(99))' &
echo_server=$!
trap 'kill $echo_server' EXIT
echoed() { host "$here" python3 -c 'import socket
client = socket.socket(type=socket.SOCK_DGRAM)
client.settimeout(1)
client.connect(("127.0.0.1", 32001))
client.send(b"echo")
print(client.recv(99).decode())'; }
eventually_equal 10 echo echoed

k1 delete pod web
refused() { host "$here" curl -s -m 5 http://127.0.0.1:32000/ || echo $?; }
eventually_equal 10 7 refused
k1 delete service web echo
