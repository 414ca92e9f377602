# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Major number 60 has no driver: opening the device fails with ENXIO if the device cgroup allows it, and with EPERM if not.
mkdir -p /run/dev
mknod /run/dev/ttyUSB0 c 60 0
stop_server
CORACLE_DEVICE='serial=/run/dev/ttyUSB*' start_server
kn create -f - << 'YAML'
apiVersion: v1
kind: Pod
metadata: {name: p}
spec:
  restartPolicy: Never
  containers:
    - name: c
      image: coracle.local/demo:1
      command: [cat, $(CORACLE_DEVICE_SERIAL)]
      resources: {limits: {coracle.io/serial: 1}}
YAML
eventually_equal 30 "cat: can't open '/run/dev/ttyUSB0': No such device or address" kn logs p
kn delete pod p
stop_server
start_server
