# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: mkfs.ext4 fsfreeze strace
# An agent's ext4 card hangs in two ways, recovers, and turns read-only after an error. The Node and `coracle status` name each
# cause, also after a restart of the daemon, and a Pod with a liveness probe runs on throughout.
own_hosts 6
data=$WORK/h6/data
clean_up() {
  host 6 fsfreeze -u "$data" 2> /dev/null || true
  drop_own_hosts "$1"
  ks 1 delete node h6 --wait=false || true
}
trap 'clean_up $?' EXIT
truncate -s 128M "$WORK/h6/card"
mkfs.ext4 -q "$WORK/h6/card"
host 6 mount -o loop,errors=remount-ro "$WORK/h6/card" "$data"
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$data"
start_agent 6 --join "$(address 1)" --token "$(new_token agent)"
ready() { ks 1 get node h6 -o 'jsonpath={.status.conditions[?(@.type=="Ready")].reason}'; }
container() { host 6 pgrep -f '^sleep 4711'; }
eventually_equal 20 KubeletReady ready
ks 1 -n "$NS" apply -f - << 'END'
apiVersion: v1
kind: Pod
metadata: {name: app}
spec:
  nodeName: h6
  tolerations: [{operator: Exists, effect: NoExecute, tolerationSeconds: 0}]
  containers:
  - {name: main, image: coracle.local/demo:1, command: [sleep, "4711"], livenessProbe: {exec: {command: ["true"]}, periodSeconds: 2, timeoutSeconds: 8}}
END
eventually 20 container
pid=$(container)
expect_failure() {  # expect_failure REASON [TEXT_OF_STATUS]
  eventually_equal 60 "$1" ready
  eventually_equal 10 NoSchedule ks 1 get node h6 -o 'jsonpath={.spec.taints[*].effect}'
  [ -z "${2:-}" ] || contains "coracle status" "$(on 6 status 2>&1 || true)" "$2"
  equal "the container" "$(container)" "$pid"
}

# shellcheck disable=SC2016  # the inner shell expands them
host 6 sh -c 'echo $$ > /run/strace.pid; exec strace -f -o /dev/null -e fdatasync -e inject=fdatasync:delay_enter=25s -p "$0"' "$(daemon_pid 6)" &
expect_failure DataDiskHanging
host 6 kill "$(host 6 cat /run/strace.pid)"
eventually_equal 60 KubeletReady ready

host 6 fsfreeze -f "$data"
expect_failure DataDiskHanging hangs
host 6 fsfreeze -u "$data"
eventually_equal 30 KubeletReady ready

device=$(host 6 findmnt -no SOURCE "$data")
echo test > "/sys/fs/ext4/${device##*/}/trigger_fs_error"
expect_failure DataDiskReadOnly read-only
stop_daemon 6
start_agent 6
eventually 30 ks 1 -n "$NS" exec app -- true
expect_failure DataDiskReadOnly read-only
equal "restarts" "$(ks 1 -n "$NS" get pod app -o 'jsonpath={.status.containerStatuses[0].restartCount}')" 0
