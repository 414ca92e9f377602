# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# What a container writes to /etc/hosts goes to a small file system of its own Pod, and volumes in memory count for its storage limit.
head -c 900000 /dev/zero | tr '\0' x > "$WORK/large"
kn create configmap large --from-file="$WORK/large"
kn apply -f - << 'YAML'
apiVersion: v1
kind: Pod
metadata: {name: writer}
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - {name: a, image: coracle.local/demo:1, command: [sleep, "600"]}
  - {name: b, image: coracle.local/demo:1, command: [sleep, "600"]}
---
apiVersion: v1
kind: Pod
metadata: {name: limited}
spec:
  terminationGracePeriodSeconds: 0
  containers: [{name: a, image: coracle.local/demo:1, command: [sleep, "600"], resources: {limits: {ephemeral-storage: 1Mi}}}]
  volumes: [{name: a, configMap: {name: large}}, {name: b, configMap: {name: large}}]
YAML
kn wait --for=condition=Ready pod/writer --timeout=120s
kn exec writer -c a -- sh -c 'echo 192.0.2.1 added >> /etc/hosts'
contains "the other container's hosts" "$(kn exec writer -c b -- cat /etc/hosts)" '192.0.2.1 added'
written=$(kn exec writer -c a -- sh -c 'head -c 20000000 /dev/zero >> /etc/hosts; stat -c %s /etc/hosts')
[ "$written" -le $((4 << 20)) ] || fail "the container wrote $written bytes to /etc/hosts"
eventually_equal 30 Evicted kn get pod limited -o 'jsonpath={.status.reason}'
