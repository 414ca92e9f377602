# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# A NUL would end an environment value or an argument early. Each way to one is refused by name.
printf 'before\0after' > "$WORK/with-nul"
kn create secret generic binary --from-file "KEY=$WORK/with-nul"
pod() {  # pod NAME MORE_OF_THE_CONTAINER
  kn create -f - <<< "apiVersion: v1
kind: Pod
metadata: {name: $1}
spec: {terminationGracePeriodSeconds: 0, containers: [{name: c, image: coracle.local/demo:1, command: [sleep, '600'], $2}]}"
}
refuses "env[0].value: NUL in a string" pod literal 'env: [{name: KEY, value: "a\0b"}]'
refuses "args[0]: NUL in a string" pod argument 'args: ["a\0b"]'
pod one 'env: [{name: KEY, valueFrom: {secretKeyRef: {name: binary, key: KEY}}}]'
pod all 'envFrom: [{secretRef: {name: binary}}]'
pod replaced 'envFrom: [{secretRef: {name: binary}}], env: [{name: KEY, value: plain}]'
for name in one all; do
  eventually_equal 10 "CreateContainerConfigError: environment variable KEY contains a NUL byte; mount the value as a file" \
    kn get pod $name -o 'jsonpath={..waiting.reason}: {..waiting.message}'
done
kn wait --for=condition=Ready pod/replaced --timeout=120s

PYTHONPATH=.. python3 -B - << 'PYTHON'
import os
import api_client

connection = api_client.Connection(api_client.tls_context(api_client.credentials(os.environ["KUBECONFIG"], os.environ["WORK"])), timeout=120)
connection.send(f"GET /api/v1/namespaces/{os.environ['NS']}/pods/replaced/exec?command=echo&command=a%00b&stdout=true HTTP/1.1\r\n"
                "host: test\r\nconnection: Upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\n"
                "sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\nsec-websocket-protocol: v4.channel.k8s.io\r\n\r\n".encode())
said = b""
while b'"status"' not in said and (more := connection.socket.recv(4096)):
    said += more
assert b"contains a NUL byte" in said, said
PYTHON
