# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: /usr/bin/python3 trixie-containerd
. "$TOP/tests/devices/cdi.sh"
write_cdi_specs
stop_server
CORACLE_DEVICE_PLUGIN_DIR=/run/device-plugins start_server
"$TOP/tests/devices/plugin.py" /run/device-plugins example.com/camera "$CDI/cameras" > "$CDI/calls" 2>&1 &
plugin=$!
cp "$WORK/containerd.toml" "$CDI"
restore() {
  kill $plugin
  kn delete pod camera --ignore-not-found
  stop_server
  kill_containerd
  cp "$CDI/containerd.toml" "$WORK"
  start_containerd
  start_server
}
trap restore EXIT

echo 'containerd 1.6 would ignore them'
cdi_pod | kn create -f -
eventually 40 has_warning camera 'CDI devices need containerd 1.7'
kn delete pod camera

echo 'containerd 1.7'
kill_containerd
sed -i "s|  disable_apparmor.*|&\n  enable_cdi = true\n  cdi_spec_dirs = ['$CDI/etc', '$CDI/run']|" "$WORK/containerd.toml"
PATH=$TOP/build/containerd-13/usr/bin:$PATH start_containerd
cdi_pod | kn create -f -
has_cdi_edits kn
