# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: /usr/bin/python3
# A plugin on Debian's gRPC library registers with an agent, and its allocations outlast the daemon, the plugin and the power.
. "$TOP/tests/devices/lib.sh"
new_device_host
list=$WORK/h6/cameras calls=$WORK/h6/plugin.log
list_cameras() { printf "cam0 $1 $DEV/video0\\ncam1 $2 $DEV/video1\\ncam2 $3 $DEV/video2\\n%s" '' > "$list.new"; mv "$list.new" "$list"; }
make_cameras() { for n in 0 1 2; do host 6 mknod -m 666 "$DEV/video$n" c 60 "$n"; done; }
plugin() { host 6 "$TOP/tests/devices/plugin.py" "$PLUGINS" "$@"; }
start_plugin() {
  # shellcheck disable=SC2016
  host 6 sh -c 'echo $$ > /run/plugin.pid; exec "$@"' - "$TOP/tests/devices/plugin.py" "$PLUGINS" example.com/camera "$list" >> "$calls" 2>&1 &
  disown $!
}
kill_plugin() { host 6 kill -9 "$(host 6 cat /run/plugin.pid)"; }
camera_pod() { device_pod "$1" "{limits: {example.com/camera: $2}}" "${3:-}"; }
# shellcheck disable=SC2016
has_cameras() { eventually_equal 20 "$2" kd exec "$1" -- sh -c 'echo "$CAMERAS"'; }
restarts() { kd get pod "$1" -o 'jsonpath={.status.containerStatuses[0].restartCount}'; }
calls_of() { grep -c "^$1\$" "$calls"; }
start() { start_device_agent --device-plugin-dir "$PLUGINS"; }

echo 'the socket of a running kubelet is left alone'
host 6 mkdir "$PLUGINS"
host 6 /usr/bin/python3 -c "
import os, socket, time
held = [socket.socket(socket.AF_UNIX) for _ in range(2)]
for each, name in zip(held, ['its-plugin.sock', 'kubelet.sock']):
    each.bind('$PLUGINS/' + name)
    each.listen()
while not os.path.exists('/run/kubelet-ends'):
    time.sleep(0.1)" &
kubelet=$!
eventually 10 host 6 test -S "$PLUGINS/kubelet.sock"
before=$(host 6 ls -i "$PLUGINS")
start
eventually 20 grep -q 'device plugins cannot register' "$WORK/h6/log"
stop_daemon 6
equal "the kubelet's sockets" "$(host 6 ls -i "$PLUGINS")" "$before"
host 6 touch /run/kubelet-ends
wait $kubelet

echo 'registration and health'
start
eventually_equal 20 kubelet.sock host 6 ls "$PLUGINS"
make_cameras
list_cameras Healthy Healthy Unhealthy
refuses 'INVALID_ARGUMENT: requested API version "v1"' plugin example.com/camera "$list" v1
refuses 'the ResourceName "cpu" is invalid' plugin cpu "$list"
refuses 'must name a socket in' plugin example.com/camera "$list" v1beta1 ../device-plugins/up.sock
start_plugin
eventually_equal 20 2 allocatable example.com/camera
equal capacity "$(kd get node h6 -o 'jsonpath={.status.capacity.example\.com/camera}')" 3

echo 'allocation'
camera_pod one 1
has_cameras one cam1
equal calls "$(tail -n 3 "$calls" | xargs)" 'GetPreferredAllocation cam0,cam1 with 1 Allocate cam1 PreStartContainer cam1'
contains mount "$(kd exec one -- cat /etc/cameras)" cam0
refuses 'No such device or address' kd exec one -- cat /dev/cam1
refuses 'Operation not permitted' kd exec one -- sh -c 'echo > /dev/cam1'  # the plugin allowed reading only
list_cameras Healthy Healthy Healthy
# shellcheck disable=SC2016
camera_pod two 2 'initContainers: [{name: init, image: coracle.local/demo:1, command: [echo, $(CAMERAS)], resources: {limits: {example.com/camera: 1}}}]'
has_cameras two cam0,cam2
equal 'the init container' "$(kd logs two -c init)" cam2
kd delete pod two

echo 'a restart of the daemon, and one of the plugin'
kill_daemon 6
start
eventually_equal 20 2 calls_of registered
end_container one
eventually_equal 20 1 restarts one
has_cameras one cam1
equal 'Allocate is called once a boot' "$(calls_of 'Allocate cam1')" 1
equal 'PreStartContainer at each start' "$(calls_of 'PreStartContainer cam1')" 2
kill_plugin
eventually_equal 20 0 allocatable example.com/camera
start_plugin
eventually_equal 20 3 allocatable example.com/camera

echo 'a plugin that fails'
touch "$list.fail" "$list.cdi"
camera_pod three 1
eventually 20 pod_says three 'Allocate failed: rpc error: code = Internal desc = the firmware is not loaded'
rm "$list.fail"
eventually 20 pod_says three 'defines the CDI device example.com/camera=0'
rm "$list.cdi"
kd delete pod three

echo 'a power cut: the Pod waits for the plugin, which now prefers cam2'
cut_power
make_cameras
start
eventually 20 pod_says one 'the device plugin is not registered'
start_plugin
has_cameras one cam1
equal 'Allocate after the boot' "$(calls_of 'Allocate cam1')" 2

echo 'a kubelet that takes the socket later keeps it'
host 6 sh -ec "rm $PLUGINS/kubelet.sock; touch $PLUGINS/kubelet.sock"
kd delete pod one
stop_daemon 6
host 6 test -e "$PLUGINS/kubelet.sock"
