# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: /usr/bin/python3
. "$TOP/tests/devices/lib.sh"
. "$TOP/tests/devices/cdi.sh"
new_device_host
start() { start_device_agent --device-plugin-dir "$PLUGINS" --cdi-spec-dir "$CDI/etc" --cdi-spec-dir "$CDI/run"; }
start
eventually 20 host 6 test -S "$PLUGINS/kubelet.sock"
host 6 "$TOP/tests/devices/plugin.py" "$PLUGINS" example.com/camera "$CDI/cameras" > "$CDI/calls" 2>&1 &
disown $!

echo 'a container waits for its specification'
cdi_pod | kd create -f -
eventually 40 pod_says camera 'defines the CDI device example.com/camera=0'
write_cdi_specs
has_cdi_edits kd
# shellcheck disable=SC2016
equal 'in exec' "$(kd exec camera -- sh -c 'echo $DRIVER $(id -G)')" 'from-cdi 1000 44'

echo 'a new daemon restarts it with the same devices'
kill_daemon 6
start
eventually 20 kd exec camera -- true
end_container camera
eventually_equal 60 1 kd get pod camera -o 'jsonpath={.status.containerStatuses[0].restartCount}'
has_cdi_edits kd
equal 'calls of Allocate' "$(grep -c ^Allocate "$CDI/calls")" 1

echo 'an edit that is not supported is named'
sed -i 's/"env"/"intelRdt": {}, &/' "$CDI/run/lens.json"
end_container camera
eventually 60 pod_says camera intelRdt
kd delete pod camera

echo 'a hook may write to a root that is read-only for the container'
write_cdi_specs
cat > "$CDI/link" << 'END'
#!/usr/bin/python3
import json, os, sys
bundle = json.load(sys.stdin)["bundle"]
with open(os.path.join(bundle, "config.json")) as config:
    os.symlink("libcamera.so", os.path.join(bundle, json.load(config)["root"]["path"], "etc/camera"))
END
chmod +x "$CDI/link"
sed -i "s|^  hooks:|&\n  - {hookName: createContainer, path: $CDI/link}|" "$CDI/etc/camera.yaml"
cdi_pod | sed 's/^    command:/    securityContext: {readOnlyRootFilesystem: true, runAsUser: 0}\n&/' | kd create -f -
eventually_equal 60 libcamera.so kd exec camera -- readlink /etc/camera
refuses Read-only kd exec camera -- touch /etc/more
kd delete pod camera
