# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
stop_node() { "$CORACLE" stop --data-dir "$WORK/data" --run-dir "$WORK/run" --pid-file "$WORK/coracle.pid" --cgroup-parent "$CGROUP_PARENT"; }
mounts() { grep -c "$WORK/run/" /proc/self/mountinfo || true; }
mkdir -p "$WORK/shared/part"
kn create -f - << YAML
apiVersion: v1
kind: Pod
metadata: {name: p}
spec:
  volumes: [{name: host, hostPath: {path: "$WORK/shared"}}, {name: memory, emptyDir: {medium: Memory}}]
  containers:
    - name: c
      image: coracle.local/demo:1
      command: [sh, -c, 'trap "echo term >> /part/log; exit" TERM; while :; do sleep 0.2; done']
      lifecycle: {preStop: {exec: {command: [sh, -c, "echo hook >> /part/log"]}}}
      volumeMounts: [{name: host, mountPath: /part, subPath: part}, {name: memory, mountPath: /memory, subPath: a/b}]
YAML
kn wait --for=condition=Ready pod/p --timeout=120s
contains "memory volume" "$(kn exec p -- grep ' /memory ' /proc/mounts)" tmpfs

# A lost sandbox is replaced.
sandbox=$(ctr containers list -q "labels.\"io.kubernetes.pod.namespace\"==$NS,labels.\"io.cri-containerd.kind\"==sandbox")
ctr tasks kill -s KILL "$sandbox"
eventually_equal 20 1 pod_field p .status.containerStatuses[0].restartCount
kn wait --for=condition=Ready pod/p --timeout=120s
lacks "containers" "$(containers_in_namespace)" "$sandbox"

stop_server
CORACLE_CONTAINER_RUNTIME_ENDPOINT='' launch_server
eventually 20 grep -q 'cannot change container-runtime-endpoint: Pods run in' "$WORK/server.log"
wait "$SERVER_PID" && fail "the daemon started with crun beside the Pods in containerd"

contains "stop without the daemon" "$(stop_node)" "pods stopped"
equal "order of the stop" "$(xargs < "$WORK/shared/part/log")" "hook term"
equal "containers" "$(ctr containers list -q)" ""
equal mounts "$(mounts)" 0
start_server
eventually_equal 20 2 pod_field p .status.containerStatuses[0].restartCount
kn wait --for=condition=Ready pod/p --timeout=120s

# The sandbox of a Pod that has left no trace on the node is removed.
uid=$(pod_field p .metadata.uid)
before=$(pod_field p .status.containerStatuses[0].containerID)
stop_server
rm -r "$WORK/data/pods/$uid"
start_server
eventually 20 prints_other_than "$before" pod_field p .status.containerStatuses[0].containerID
kn wait --for=condition=Ready pod/p --timeout=120s
lacks "containers" "$(containers_in_namespace)" "${before#containerd://}"
kn delete pod p
equal "the volume's files" "$(xargs < "$WORK/shared/part/log")" "hook term hook term"
eventually_equal 10 0 mounts
