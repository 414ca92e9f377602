# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the device cases of tests/cluster and tests/field: an agent h6 with simulated USB adapters, used through a follower.
# The adapters have major number 60, which is reserved for local use and has no driver. Opening one therefore fails with ENXIO
# if the device cgroup allows it, and with EPERM if not. Their sysfs entries are made in a tmpfs, in the layout of ftdi_sio.

DEV=/run/dev PLUGINS=/run/device-plugins
via=$(one_other_than "$(leader)")
via=${via:-1}
kd() { ks "$via" -n "$NS" "$@"; }

make_sysfs() { host 6 sh -ec "mount -t tmpfs tmpfs /sys/dev; mkdir -p /sys/dev/char $DEV"; }
# plug MINOR PORT SERIAL
plug() {
  host 6 sh -es "$DEV" "$@" << 'END'
usb=/sys/dev/usb1/1-$3
port=$usb/1-$3:1.0/ttyUSB$2
tty=$port/tty/ttyUSB$2
rm -rf "$usb"
mkdir -p "$tty"
cd "$usb"
echo 0403 > idVendor; echo 6001 > idProduct; echo FTDI > manufacturer; echo 'FT232R USB UART' > product
echo 1 > busnum; echo "$3" > devpath; echo "$4" > serial; echo 00 > "1-$3:1.0/bInterfaceNumber"; echo 0 > "$port/port_number"
ln -s ../../bus/usb-serial/drivers/ftdi_sio "$port/driver"
ln -s ../../class/tty "$tty/subsystem"
ln -s "../../../ttyUSB$2" "$tty/device"
printf 'MAJOR=60\nMINOR=%s\nDEVNAME=ttyUSB%s\n' "$2" "$2" > "$tty/uevent"
ln -sfn "$tty" "/sys/dev/char/60:$2"
mknod -m 600 "$1/ttyUSB$2" c 60 "$2"
END
}
unplug() { host 6 rm "$DEV/ttyUSB$1" "/sys/dev/char/60:$1"; }  # unplug MINOR

new_device_host() {
  own_hosts 6
  trap 'drop_own_hosts $?; ks 1 delete node h6 --ignore-not-found > /dev/null' EXIT
  make_sysfs
  host 6 "$CORACLE" image load "$WORK/demo.tar" --data-dir "$WORK/h6/data"
  token=$(new_token agent)
}
start_device_agent() { start_agent 6 --join "$(address "$via")" --token "$token" "$@"; }
cut_power() { crash 6; boot 6; make_sysfs; }

allocatable() { kd get node h6 -o "jsonpath={.status.allocatable.${1//./\\.}}"; }
# device_pod NAME RESOURCES [FURTHER LINES OF THE SPEC]: a Pod without privileges that ends when /tmp/end appears
device_pod() {
  kd create -f - << END
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 0
  securityContext: {runAsUser: 65534}
  containers:
  - name: main
    image: coracle.local/demo:1
    command: [sh, -c, 'echo "got \$(CORACLE_DEVICE_SERIAL)"; until [ -e /tmp/end ]; do sleep 0.2; done']
    securityContext: {capabilities: {drop: [ALL]}, allowPrivilegeEscalation: false}
    resources: $2
  ${3:-}
END
}
serial_pod() { device_pod "$1" '{limits: {coracle.io/serial: 1}}' "${2:-}"; }
# claim_spec SERIAL
claim_spec() {
  echo "{devices: {requests: [{name: adapter, exactly: {deviceClassName: coracle.io,
    selectors: [{cel: {expression: 'device.attributes[\"coracle.io\"].serial == \"$1\"'}}]}}]}}"
}
new_claim() { kd create -f - <<< "{apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: $1}, spec: $(claim_spec "$2")}"; }
# claim_pod NAME SOURCE [FURTHER LINES OF THE SPEC]
claim_pod() { device_pod "$1" '{claims: [{name: serial}]}' "resourceClaims: [{name: serial, $2}]"$'\n'"  ${3:-}"; }

has_device() { eventually_equal 20 "got $DEV/ttyUSB$2" kd logs "$1"; }  # has_device POD MINOR
end_container() { kd exec "$1" -- touch /tmp/end || true; }  # the container may end before exec does
pod_says() { [[ $(kd get pod "$1" -o 'jsonpath={.status}') == *"$2"* ]]; }
claim_state() { kd get resourceclaim "$1" --no-headers | awk '{print $2}'; }
