# SPDX-License-Identifier: GPL-2.0-or-later
kn apply -f - > /dev/null <<'Y'
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  containers:
  - name: main
    image: coracle.local/demo:1
    ports: [{name: http, containerPort: 8080}]
    command: [sh, -c, 'mkdir -p /www/cgi-bin /www/dir; echo page > /www/index.html; echo inner > /www/dir/index.html; head -c 3000000 /dev/zero > /www/big;
      printf "#!/bin/sh\nprintf \"Content-Type: text/plain\\\\r\\\\n\\\\r\\\\n\"; echo \$REQUEST_METHOD \$QUERY_STRING; cat" > /www/cgi-bin/echo; chmod +x /www/cgi-bin/echo; exec httpd -f -p 8080 -h /www']
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{name: http, port: 80, targetPort: http}]}
Y
kn wait --for=condition=Ready pod/web --timeout=120s
root=/api/v1/namespaces/$NS
for path in pods/web/proxy/ pods/web:8080/proxy/ pods/http:web:8080/proxy/index.html services/web:http/proxy/ services/web:80/proxy/; do
  eventually_equal 10 page k get --raw "$root/$path"
done
equal large "$(k get --raw "$root/pods/web/proxy/big" | wc -c)" 3000000
refuses 'no endpoints available for service "web"' k get --raw "$root/services/web/proxy/"
refuses 'error trying to reach service' k get --raw "$root/pods/web:7/proxy/"
refuses 'not found' k get --raw "$root/pods/nobody/proxy/"

# As a browser does, by way of kubectl proxy: redirects stay within the proxy, a body is passed on.
k proxy --port=18600 > "$WORK/proxy.log" 2>&1 &
proxy=$!
trap 'kill $proxy 2> /dev/null || true' EXIT
eventually 10 grep -q Starting "$WORK/proxy.log"
local=http://127.0.0.1:18600$root/pods/web/proxy
equal "a slash is added" "$(curl -s -o /dev/null -w '%{redirect_url}' "$local")" "$local/"
equal "links of the pod" "$(curl -sL "$local/dir")" inner
equal posted "$(curl -s -d hello "$local/cgi-bin/echo?a=b")" "POST a=b
hello"
equal missing "$(curl -s -o /dev/null -w '%{http_code}' "$local/none")" 404

# What leaves HTTP goes on in both directions: a server beside the cluster, behind a Service without a selector.
kn apply -f - <<'Y'
apiVersion: v1
kind: Service
metadata: {name: echo}
spec: {ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: echo, labels: {kubernetes.io/service-name: echo}}
addressType: IPv4
ports: [{name: "", port: 9445}]
endpoints: [{addresses: [172.30.0.1]}]
Y
python3 - "$root/services/echo/proxy/chat" <<'P'
import socket, sys, threading
server = socket.create_server(("172.30.0.1", 9445))
def serve():
    peer = server.accept()[0]
    head = b""
    while b"\r\n\r\n" not in head:
        head += peer.recv(4096)
    assert head.startswith(b"GET /chat HTTP/1.1") and b"x-own: 1" in head.lower() and b"upgrade: echo" in head.lower(), head
    peer.sendall(b"HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\n")
    peer.sendall(peer.recv(100).upper())
    peer.close()
threading.Thread(target=serve, daemon=True).start()
client = socket.create_connection(("127.0.0.1", 18600), timeout=20)
client.sendall(f"GET {sys.argv[1]} HTTP/1.1\r\nhost: 127.0.0.1:18600\r\nx-own: 1\r\nconnection: Upgrade\r\nupgrade: echo\r\n\r\n".encode())
said = b""
while b"\r\n\r\n" not in said:
    said += client.recv(4096)
assert b" 101 " in said, said
client.sendall(b"hello")
assert client.recv(100) == b"HELLO"
P

equal "the agent of a node" "$(k get --raw /api/v1/nodes/node-1/proxy/healthz)" ok
contains usage "$(k get --raw /api/v1/nodes/node-1:10250/proxy/stats/summary)" '"nodeName"'
refuses 'only the agent of a node' k get --raw /api/v1/nodes/node-1:22/proxy/
kn create serviceaccount reader
kn create rolebinding reader --clusterrole=view --serviceaccount="$NS:reader"
refuses forbidden k get --raw "$root/pods/web/proxy/" --as="system:serviceaccount:$NS:reader" --as-group=system:authenticated
