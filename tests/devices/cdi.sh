# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the CDI cases, so that crun and containerd must make the same of the same specifications. Major number 60 has no driver.
CDI=$WORK/$CASE
mkdir -p "$CDI"/{etc,run,hooks}
echo 'cam0 Healthy /dev/null' > "$CDI/cameras"
touch "$CDI/cameras.cdi"

write_cdi_specs() {
  echo driver > "$CDI/libcamera.so"
  echo 'devices: [' > "$CDI/etc/broken.yaml"
  cat > "$CDI/etc/camera.yaml" << YAML
cdiVersion: 0.7.0
kind: example.com/camera
containerEdits:
  env: [DRIVER=from-cdi]
  mounts:
  - {hostPath: $CDI/libcamera.so, containerPath: /usr/lib/libcamera.so, options: [ro, nosuid, nodev, bind]}
  - {hostPath: tmpfs, containerPath: /scratch, type: tmpfs, options: [size=64k]}
  hooks:
  - {hookName: createRuntime, path: /bin/sh, args: [sh, -c, 'cat > $CDI/hooks/\$NAME'], env: [NAME=state], timeout: 20}
  - {hookName: createContainer, path: /usr/bin/touch, args: [touch, $CDI/hooks/created]}
devices:
- name: "0"
  containerEdits:
    additionalGids: [44, 0]
    deviceNodes:
    - {path: /dev/camera, type: c, major: 60, minor: 3, fileMode: 0640, permissions: r}
    - {path: /dev/cameractl, hostPath: /dev/zero}
- {name: forbidden, containerEdits: {env: [LENS=of-the-pod], deviceNodes: [{path: /dev/camera-forbidden, hostPath: /dev/zero}]}}
YAML
  local place
  for place in etc run; do
    echo '{"cdiVersion": "0.5.0", "kind": "example.com/lens", "devices": [{"name": "wide", "containerEdits": {"env": ["LENS='$place'"]}}]}' \
      > "$CDI/$place/lens.json"
  done
}

cdi_pod() {
  cat << 'YAML'
apiVersion: v1
kind: Pod
metadata: {name: camera, annotations: {cdi.k8s.io/own: example.com/camera=forbidden}}
spec:
  terminationGracePeriodSeconds: 0
  securityContext: {runAsUser: 1000, runAsGroup: 1000}
  containers:
  - name: main
    image: coracle.local/demo:1
    env: [{name: DRIVER, value: own}]
    resources: {limits: {example.com/camera: 1}}
    command:
    - sh
    - -c
    - |
      exec 2>&1
      echo $DRIVER $LENS `id -G` `cat /usr/lib/libcamera.so`
      stat -c '%n %t:%T %u:%g %a' /dev/camera*
      cat /dev/camera
      tee /dev/camera < /dev/null
      grep -c 'libcamera.so .* ro,nosuid,nodev\|/scratch tmpfs .*size=64k' /proc/mounts
      until [ -e /tmp/end ]; do sleep 0.2; done
YAML
}

has_cdi_edits() {  # has_cdi_edits KUBECTL
  eventually_equal 60 "from-cdi run 1000 44 driver
/dev/camera 3c:3 1000:1000 640
/dev/cameractl 1:5 1000:1000 666
cat: can't open '/dev/camera': No such device or address
tee: /dev/camera: Operation not permitted
2" "$1" logs camera
  contains 'the state that a hook got' "$(cat "$CDI/hooks/state")" '"bundle"'
  rm "$CDI"/hooks/{state,created}
}
