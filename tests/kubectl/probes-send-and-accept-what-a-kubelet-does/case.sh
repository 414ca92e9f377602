# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# kubectl: any
# Each path answers only the exact request that Go's client sends, in a form that it accepts.
python3 - << 'END' &
import socket
answers = {
    b"/repeated": b"200 OK\r\nContent-Length: 5\r\nContent-Length: 5",
    b"/folded": b"200 OK\r\nWarning: one,\r\n two",
    b"/a%20b?c=%20": b"200 OK",
    b"/moved/here": b"302 Found\r\nLocation: ../a b?c= #part",
    b"/headers": b"200 OK",
}
server = socket.create_server(("172.30.0.1", 18080))
while True:
    with server.accept()[0] as client:
        head = client.recv(4096)
        path = (head.split() + [b"", b""])[1]
        is_wrong = path == b"/headers" and (head.count(b"host:") != 1 or b"host: named" not in head or b"accept:" in head)
        client.sendall(b"HTTP/1.1 " + (b"400 No" if is_wrong else answers.get(path, b"404 No")) + b"\r\n\r\n12345")
END
server=$!
trap 'kill $server' EXIT
probed() {  # probed NAME PATH [HEADERS]
  echo "{name: $1, image: 'coracle.local/demo:1', command: [sleep, '999'],
    readinessProbe: {periodSeconds: 1, httpGet: {host: 172.30.0.1, port: 18080, path: '$2', httpHeaders: [${3:-}]}}},"
}
kn create -f - << YAML
---
{apiVersion: v1, kind: Pod, metadata: {name: probed}, spec: {terminationGracePeriodSeconds: 0, containers: [
  $(probed repeated /repeated) $(probed folded folded) $(probed space '/a b?c= ') $(probed moved /moved/here)
  $(probed headers /headers "{name: host, value: named}, {name: Accept, value: ''}")]}}
YAML
eventually_equal 15 "true true true true true" kn get pod probed -o 'jsonpath={.status.containerStatuses[*].ready}'
kn delete pod probed --wait=false
