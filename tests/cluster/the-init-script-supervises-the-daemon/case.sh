# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: busybox
# S60coracle in BusyBox's shell: exit codes, the log, and a restart after a crash and after a hang, none of which touches a Pod.
own_hosts 6
export KUBECONFIG=$WORK/h6/data/admin.kubeconfig
sed "s|/usr/bin/|$BUILD_DIR/|; s|/etc/default/|$WORK/h6/default-|g" "$TOP/rootfs-overlay/etc/init.d/S60coracle" > "$WORK/h6/S60coracle"
configure() {
  printf '%s\n' ROLE=server WATCHDOG_SEC=3 "CORACLE_DATA_DIR=$WORK/h6/data" "CORACLE_PID_FILE=$WORK/h6/coracle.pid" \
    "CORACLE_CGROUP_PARENT=$CGROUP_PARENT-h6" "$@" > "$WORK/h6/default-coracle"
}
service() { host 6 busybox sh "$WORK/h6/S60coracle" "$1" 2>&1 && echo "status=0" || echo "status=$?"; }
is_running() { [ "$(service status)" = "running (pid $(daemon_pid 6))"$'\nstatus=0' ]; }
is_replaced() { is_running && [ "$(daemon_pid 6)" != "$1" ]; }
container() { host 6 pgrep -f '^sleep 4711'; }

configure CORACLE_TIMING=never
equal "status" "$(service status)" $'stopped\nstatus=3'
output=$(service start)
for text in FAIL 'timing: invalid value "never"' status=2; do contains "a bad option" "$output" "$text"; done
contains "status" "$(service status)" 'timing: invalid value'

configure
host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"
contains "start" "$(service start)" OK
eventually 20 is_running
contains "a second start" "$(service start)" "already started"
eventually 20 ks 6 run sleeper --image coracle.local/demo:1 --overrides '{"spec": {"terminationGracePeriodSeconds": 1}}' -- sleep 4711
eventually 20 container
pid=$(container)

for signal in KILL STOP; do
  daemon=$(daemon_pid 6)
  host 6 kill "-$signal" "$daemon"
  eventually 20 is_replaced "$daemon"
done
log=$(host 6 cat /run/coracle/coracle.log)
for text in "daemon: started" "killed by signal 9" "no response for 3s"; do contains "the log" "$log" "$text"; done
daemon=$(daemon_pid 6)
contains "restart" "$(service restart)" status=0
eventually 20 is_replaced "$daemon"
equal "the container" "$(container)" "$pid"
eventually_equal 20 1000 ks 6 exec sleeper -- cat /proc/self/oom_score_adj

contains "stop" "$(service stop)" status=0
! container || fail "the Pod is still running"
contains "status" "$(service status)" status=3
