# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
. "$TOP/tests/boot/single_board.sh"

size=$(cd "$IMAGE" && cat "${SYSTEM_FILES[@]}" | wc -c)
[ "$size" -le $((48 << 20)) ] || fail "kernel and root file system have $size bytes, more than 48 MiB"
flash 1
start_board
on 1 'coracle check'
lacks "the version" "$(on 1 'coracle version -o json')" '"gitCommit": "unknown"'

start_client
deploy_demo
k wait --for=condition=Ready pod/client --timeout="${PATIENCE}s"
fetch() { k exec client -- timeout 20 wget -q -O - http://demo.default.svc.cluster.local; }
await prints "Hello from Coracle." fetch
figures="RSS $(daemon_memory VmRSS) KiB, $(on 1 'grep MemAvailable /proc/meminfo' | awk '{print int($2 / 1024)}') MiB available"

k apply -f - << 'END'
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: trusted-clients}
spec:
  podSelector: {}
  ingress: [{from: [{podSelector: {matchLabels: {trusted: "yes"}}}]}]
END
await prints failed fetch
k exec client -- nslookup -type=a demo.default.svc.cluster.local
k label pod client trusted=yes
await prints "Hello from Coracle." fetch

check_limits
check_shutdown
echo "summary: kernel and root $((size >> 10)) KiB; with three Pods $figures"
