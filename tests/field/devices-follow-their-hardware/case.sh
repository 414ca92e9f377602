# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Pods keep their adapters when the daemon restarts, when the power fails, and when the kernel numbers the adapters anew.
. "$TOP/tests/devices/lib.sh"
new_device_host
for bad in serial 'serial=dev/x' 'a b=/dev/x' 'serial=/dev/tty{USB,ACM}*'; do
  refuses 'device: invalid value' host 6 "$CORACLE" agent --data-dir "$WORK/h6/data" --join "$(address "$via")" --token "$token" --device "$bad"
done
start() { start_device_agent --device "serial=$DEV/ttyUSB[0-9]" --device "other=$DEV/by-id/*" --pod-manifest-path "$WORK/h6/pods"; }
plug 0 1 AAAA; plug 1 2 BBBB; plug 2 3 CCCC
start
eventually_equal 20 3 allocatable coracle.io/serial
new_claim c CCCC
claim_pod claims 'resourceClaimName: c'
claim_pod shares 'resourceClaimName: c'
has_device claims 2
has_device shares 2
kd delete pod shares
serial_pod first; has_device first 0
serial_pod second; has_device second 1
kd delete pod first

echo 'the leader dies while a claim is allocated, and the next one knows what is taken'
old_leader=$(leader)
new_claim again CCCC
new_claim free AAAA
claim_pod across 'resourceClaimName: free'
kill_daemon "$old_leader"
start_server "$old_leader"
settle
claim_pod again 'resourceClaimName: again'
has_device across 0
eventually 20 pod_says again 'cannot allocate all claims'
kd delete pod again across

echo 'a restart of the daemon, with a damaged file'
kill_daemon 6
echo garbage > "$WORK/h6/data/devices.json"
start
serial_pod third; has_device third 0
kd delete pod third
eventually 10 grep -q allocations "$WORK/h6/data/devices.json"

echo 'a power cut; the adapters come back in another order, and no server answers'
eventually 10 grep -q resourceclaims "$WORK/h6/data/memory"
cut_power
# shellcheck disable=SC2086
cut_off 6 $SERVERS
plug 0 3 CCCC; plug 1 1 AAAA; plug 2 2 BBBB
start
last_log() { cut -d' ' -f4- "$WORK/h6/data/pods/$(kd get pod "$1" -o 'jsonpath={.metadata.uid}')/logs/main/1.log"; }
eventually_equal 20 "got $DEV/ttyUSB0" last_log claims
eventually_equal 20 "got $DEV/ttyUSB2" last_log second
mend 6

echo 'another adapter gets the number that a running container has'
unplug 0
eventually_equal 20 2 allocatable coracle.io/serial
plug 0 4 DDDD
new_claim d DDDD
taints() { kd get resourceslice h6-coracle.io-0 -o "jsonpath={.spec.devices[?(@.attributes.serial.string=='$1')].taints[*].key}"; }
eventually_equal 20 coracle.io/number-in-use taints DDDD
claim_pod waits 'resourceClaimName: d'
eventually 10 pod_says waits 'cannot allocate all claims'
eventually 20 kd exec claims -- true
end_container claims
has_device waits 0
eventually 20 pod_says claims 'is not plugged in'
plug 3 5 CCCC
has_device claims 3

echo 'an adapter of an extended resource is replaced'
unplug 2
eventually_equal 20 3 allocatable coracle.io/serial
end_container second
eventually 20 pod_says second 'is not plugged in'
has_device second 1

echo 'two adapters with one serial number, a directory that appears, and Pods that cannot have their claims'
plug 4 0 CCCC
host 6 sh -ec "mkdir $DEV/by-id; ln -s ../ttyUSB4 $DEV/by-id/twin; mknod $DEV/by-id/board c 60 99"
eventually_equal 10 1 allocatable coracle.io/other
eventually_equal 10 coracle.io/claimed taints CCCC
equal 'the claimed twin' "$(kd get resourceslice h6-coracle.io-0 -o "jsonpath={.spec.devices[?(@.taints[0].value=='$(kd get resourceclaim c -o 'jsonpath={.metadata.uid}')')].attributes.usbPort.string}")" 1-5
new_claim e CCCC
claim_pod bypasses 'resourceClaimName: e' 'nodeName: h6'
eventually 10 pod_says bypasses 'is not allocated'
new_claim f 'x" || device.attributes["coracle.io"].colour == "red'
claim_pod fails 'resourceClaimName: f'
eventually 10 pod_says fails 'no such key: colour'

echo 'a static Pod has an adapter, and a claim gets another'
kd delete pods --all
eventually_equal 10 '' taints AAAA
mkdir -p "$WORK/h6/pods"
cat > "$WORK/h6/pods/static.yaml" << END
{apiVersion: v1, kind: Pod, metadata: {name: static, namespace: $NS}, spec: {terminationGracePeriodSeconds: 0, containers: [{name: main,
  image: coracle.local/demo:1, command: [sh, -c, 'echo got \$CORACLE_DEVICE_SERIAL; exec sleep 999'], resources: {limits: {coracle.io/serial: 1}}}]}}
END
has_device static-h6 0
new_claim a AAAA
claim_pod beside 'resourceClaimName: a'
has_device beside 1
kd delete pod beside
rm "$WORK/h6/pods/static.yaml"
eventually_equal 20 '' kd get pods -o name

echo 'without the option, the slices go'
stop_daemon 6
start_device_agent
eventually_equal 20 '' kd get resourceslices -o name
eventually_equal 10 0 allocatable coracle.io/serial
