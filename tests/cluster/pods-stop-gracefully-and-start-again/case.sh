# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# `coracle stop` runs preStop, sends SIGTERM and waits, stops critical Pods last and frees the data disk, with or without a
# daemon. --now kills at once. The Pods start again with the daemon.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
story=$WORK/h6/out/story
mkdir "$WORK/h6/out"
host 6 mount -t tmpfs card "$WORK/h6/data"
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"

add_pod() {  # add_pod NAME SECONDS_TO_SAVE SPEC
  ks 6 apply -f - << END
apiVersion: v1
kind: Pod
metadata: {name: $1, namespace: kube-system}
spec:
  $3
  volumes: [{name: out, hostPath: {path: $WORK/h6/out}}]
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [sh, -c, 'trap "sleep $2; echo $1-saved >> /out/story; exit" TERM; echo up >> /out/story; sleep 999 & wait']
    volumeMounts: [{name: out, mountPath: /out}]
    lifecycle: {preStop: {exec: {command: [sh, -c, echo $1-preStop >> /out/story]}}}
END
}
await_pods() {
  eventually_equal 30 "up up" xargs -a "$story"
  eventually_equal 30 "True True" ks 6 -n kube-system get pods -o 'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}'
  : > "$story"
}
stop_node() {
  host 6 "$CORACLE" stop --data-dir "$WORK/h6/data" --pid-file "$WORK/h6/coracle.pid" --cgroup-parent "$CGROUP_PARENT-h6" "$@"
}
start_again() {
  : > "$story"
  start_server 6
  await_pods
}

start_server 6
eventually 20 is_ready 6
eventually 20 add_pod db 0.5 'restartPolicy: OnFailure'
add_pod dns 0 'priorityClassName: system-node-critical'
await_pods
refuses "invalid duration" stop_node --shutdown-grace-period 1h

contains "with the daemon" "$(stop_node)" "2 pods stopped"
equal "with the daemon" "$(xargs -a "$story")" "db-preStop db-saved dns-preStop dns-saved"
start_again

kill_daemon 6
contains "without the daemon" "$(stop_node)" "2 pods stopped"
equal "without the daemon" "$(xargs -a "$story")" "db-preStop db-saved dns-preStop dns-saved"
start_again

contains "--now" "$(stop_node --now)" "2 pods stopped"
equal "--now" "$(cat "$story")" ""
host 6 umount "$WORK/h6/data"
lacks "mounts of all processes" "$(host 6 sh -c 'cat /proc/[0-9]*/mounts 2> /dev/null; true')" "$WORK/h6/data"
