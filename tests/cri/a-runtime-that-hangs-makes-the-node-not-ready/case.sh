# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
for name in stays goes; do kn run $name --image=coracle.local/demo:1 --command -- sleep 4321; done
kn wait --for=condition=Ready pod/stays pod/goes --timeout=120s
contains "usage" "$(k get --raw /api/v1/nodes/node-1/proxy/metrics/resource | grep "container_memory_working_set_bytes.*\"$NS\"" | grep -v '} 0\b')" 'pod="stays"'
kill -STOP "$(cat "$WORK/containerd.pid")"
trap 'kill -CONT "$(cat "$WORK/containerd.pid")"' EXIT
kn delete pod goes --grace-period=1 --wait=false
eventually_equal 40 False node_ready status
contains cause "$(node_ready message)" "context deadline exceeded"
equal "a deletion waits" "$(processes 'sleep 4321' | wc -l)" 2
kill -CONT "$(cat "$WORK/containerd.pid")"
eventually_equal 20 True node_ready status
kn wait --for=delete pod/goes --timeout=120s
equal "processes" "$(processes 'sleep 4321' | wc -l)" 1
equal restarts "$(pod_field stays .status.containerStatuses[0].restartCount)" 0
