# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
mkdir -p files/usr/bin
cp -a "$POD_FILES"/lib* files
cp -a "$POD_FILES/usr/lib" files/usr
cp -a "$POD_FILES"/usr/bin/python3* files/usr/bin
tar -C "$TOP" -c tests/devices/plugin.py tests/lib/proto_types.py | tar -C files -x
flash 1
start_board
IMAGE_FILES=$PWD/files load_image 1 plugin
rm -r files plugin.tar
on 1 'echo "front Healthy /dev/vda" > /run/cameras'

k apply -f - << 'END'
apiVersion: v1
kind: Pod
metadata: {name: plugin}
spec:
  containers:
  - name: main
    image: coracle.local/plugin:1
    command: [/usr/bin/python3, /tests/devices/plugin.py, /sockets, example.com/camera, /run/cameras]
    volumeMounts: [{name: sockets, mountPath: /sockets}, {name: cameras, mountPath: /run/cameras}]
  volumes:
  - {name: sockets, hostPath: {path: /var/lib/kubelet/device-plugins}}
  - {name: cameras, hostPath: {path: /run/cameras}}
---
apiVersion: v1
kind: Pod
metadata: {name: user}
spec:
  containers:
  - {name: main, image: "coracle.local/demo:1", command: [sleep, 9999d], resources: {limits: {example.com/camera: 1}}}
END
k wait --for=condition=Ready pod/user --timeout="${PATIENCE}s"
contains "the plugin's log" "$(k logs plugin)" "Allocate front"
equal "what the Pod reads" "$(k exec user -- head -c 512 /dev/front | md5sum)" "$(head -c 512 device-1/disk.img | md5sum)"
contains "opening it to write" "$(k exec user -- sh -c ': > /dev/front' 2>&1 || true)" "Operation not permitted"
