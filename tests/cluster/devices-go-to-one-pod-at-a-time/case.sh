# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# An agent's adapters are an extended resource and a ResourceSlice, and no adapter is given out through both.
. "$TOP/tests/devices/lib.sh"
new_device_host
plug 0 1 AAAA
start_device_agent --device "serial=$DEV/ttyUSB*"
eventually_equal 20 1 allocatable coracle.io/serial
plug 1 2 BBBB
eventually_equal 10 2 allocatable coracle.io/serial
attributes() { kd get resourceslice h6-coracle.io-0 -o "jsonpath={.spec.devices[?(@.attributes.serial.string=='$1')].attributes.*.string}" | tr ' ' '\n' | LC_ALL=C sort | xargs; }
eventually_equal 10 "$DEV/ttyUSB1 00 0403 1-2 6001 BBBB FT232R FTDI UART USB coracle.io/serial ftdi_sio tty" attributes BBBB

# The claim wants the adapter that the node would choose first for the extended resource.
kd create -f - <<< "{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: a}, spec: {spec: $(claim_spec AAAA)}}"
device_pod by-claim '{claims: [{name: serial, request: adapter}]}' 'resourceClaims: [{name: serial, resourceClaimTemplateName: a}]
  restartPolicy: Never'
eventually 10 pod_says by-claim '"status":"True","type":"PodScheduled"'
serial_pod by-count
has_device by-claim 0
has_device by-count 1
refuses 'No such device or address' kd exec by-count -- cat "$DEV/ttyUSB1"  # past the file's mode and the device cgroup
refuses 'No such file or directory' kd exec by-count -- cat "$DEV/ttyUSB0"

serial_pod third
new_claim b BBBB
claim_pod fourth 'resourceClaimName: b'
eventually 10 pod_says third 'Insufficient coracle.io/serial'
eventually 10 pod_says fourth 'cannot allocate all claims'

# A Pod that ends frees its claim's adapter for the other path, and the reverse.
end_container by-claim
has_device third 0
eventually_equal 10 resourceclaim.resource.k8s.io/b kd get resourceclaims -o name
kd delete pod by-count
has_device fourth 1
equal 'claim in use' "$(claim_state b)" allocated,reserved
kd delete resourceclaim b --wait=false
equal 'claim protected' "$(claim_state b)" deleted,allocated,reserved
kd delete pod third fourth
eventually_equal 10 '' kd get resourceclaims -o name
