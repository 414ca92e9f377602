# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Without any option, a Pod that mounts the kubelet's directory finds the socket. The host has a /var/lib of its own.
. "$TOP/tests/devices/lib.sh"
new_device_host
host 6 bash -es << 'END'
cd "$TOP"
mount -t tmpfs tmpfs /var/lib
mkdir -p "$TOP"
mount --no-canonicalize --rbind . "$TOP"  # The checkout may be below /var/lib.
END
# shellcheck disable=SC2119
start_device_agent
eventually 20 kd get node h6
host 6 test ! -e /var/lib/kubelet
kd create -f - << 'END'
apiVersion: v1
kind: Pod
metadata: {name: plugin}
spec:
  nodeName: h6
  restartPolicy: Never
  volumes: [{name: h, hostPath: {path: /var/lib/kubelet/device-plugins}}]
  containers: [{name: c, image: coracle.local/demo:1, command: [stat, -c, '%F', /h/kubelet.sock], volumeMounts: [{name: h, mountPath: /h}]}]
END
eventually_equal 20 socket kd logs plugin
equal 'files of a node without devices' "$(find "$WORK/h6/data" -name 'devices.json*')" ''
kd delete pod plugin
