# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# This build and the binary $RELEASED each adopt the Pods of the other, run commands in them and restart their containers, with
# and without a reboot in between.
own_hosts 6
export KUBECONFIG=$WORK/h6/kubeconfig
host 6 "$RELEASED" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"
run_pod() {
  eventually 20 ks 6 run "$1" --image coracle.local/demo:1 -- sh -c 'until [ -e /tmp/end ]; do sleep 0.2; done'
  eventually_equal 30 "$1" ks 6 exec "$1" -- cat /etc/hostname
}
restarts() { ks 6 get pod "$1" -o 'jsonpath={.status.containerStatuses[0].restartCount}'; }
check_pod() {  # check_pod NAME RESTARTS
  eventually_equal 60 "$2" restarts "$1"
  eventually_equal 30 "$1" ks 6 exec "$1" -- cat /etc/hostname
  eventually 20 ks 6 exec "$1" -- nc -w 1 10.43.0.1 443 -e true
}
restart_pod() {  # restart_pod NAME RESTARTS_BEFORE
  check_pod "$1" "$2"
  ks 6 exec "$1" -- touch /tmp/end || true  # the container may end before the command does
  check_pod "$1" $(($2 + 1))
}

released start_server 6
run_pod old
links() { host 6 ip -o link show master coracle0 | cut -d@ -f1; }
link=$(links)
ks 6 wait --for=condition=Ready pod/old
address=$(ks 6 get pod old -o 'jsonpath={.status.podIP}')
# shellcheck disable=SC2016
host 6 sh -c 'until [ -e "$2" ]; do busybox ping -q -c 1 -W 20 "$1" > /dev/null || exit; sleep 0.02; done' - \
  "$address" "$WORK/h6/upgraded" &
pings=$!
stop_daemon 6
start_server 6
check_pod old 0
touch "$WORK/h6/upgraded"
wait $pings || fail "a packet to the Pod was lost during the upgrade"
restart_pod old 0
equal "the Pod's link" "$(links)" "$link"
equal "the network" "$(node_condition 6 NetworkDegraded message)" ""
run_pod new
# Its fourth container runs in the writable layer of the third, and its record is not on the data disk yet.
mkdir "$WORK/h6/input"
ks 6 run looped --image coracle.local/demo:1 --overrides '{"spec": {"volumes": [{"name": "input", "hostPath": {"path": "'"$WORK"'/h6/input"}}],
  "containers": [{"name": "main", "image": "coracle.local/demo:1", "command": ["sh", "-c", "[ ! -e /input/run ] || sleep 3600"],
    "volumeMounts": [{"name": "input", "mountPath": "/input"}]}]}}'
eventually_equal 60 "2 CrashLoopBackOff" ks 6 get pod looped -o 'jsonpath={.status.containerStatuses[0].restartCount} {..waiting.reason}'
touch "$WORK/h6/input/run"
check_pod looped 3
stop_daemon 6
released start_server 6
check_pod looped 3
stop_daemon 6
start_server 6
kill_daemon 6
released start_server 6
check_pod old 1
restart_pod new 0
crash 6
boot 6
released start_server 6
check_pod new 2
check_pod old 2
check_pod looped 4
back_offs() { ks 6 get events --field-selector reason=BackOff -o name; }
before=$(back_offs)
crash 6
boot 6
start_server 6
check_pod new 3
check_pod old 3
check_pod looped 5
equal "back-offs after a reboot" "$(back_offs)" "$before"
