# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: real-rauc mksquashfs
# RAUC at its defaults: the canary has U-Boot with three attempts, and the server has EFI with BootNext.
own_hosts 6 7
. "$TOP/tests/updates/devices.sh"
. "$TOP/tests/updates/real_rauc.sh"
trap 'drop_own_hosts $?; stop_serving_bundles' EXIT
new_device 6 server efi
export KUBECONFIG=$WORK/h6/kubeconfig
eventually 10 is_ready 6
new_device 7 agent uboot --join "$(address 6)" --token "$(token_on 6 create --role agent)" --node-label ring=first
eventually 20 nodes_ready 6 2
make_bundle 2
canary='canary: {matchLabels: {ring: first}}'
reset() { crash "$1"; power_on "$1"; }

echo 'a slot that only has attempts left is not updated'
apply_plan 2 "$canary"
expect_reboot 7
equal 'the slot on trial' "$(booted_slot 7)" B
contains "RAUC's view" "$(tool 7 rauc status --output-format=shell | grep BOOT_STATUS | sort -t= -k2 | head -n 1)" good
await_plan 'Progressing 0/2 h7: Verifying: the firmware has not marked'
for _ in 1 2 3; do reset 7; done
equal 'the slot after three attempts' "$(booted_slot 7)" A
mark_good 7
await_plan 'Stopped 0/2 h7: rolled back to slot root.0'
equal "the server's other slot" "$(version_in 6 B)" 1

echo 'a withdrawn update does not start through BootNext'
k create -f - <<< '{apiVersion: apps/v1, kind: Deployment, metadata: {name: held}, spec: {selector: {matchLabels: {app: held}},
  template: {metadata: {labels: {app: held}, finalizers: [example.com/hold]}, spec: {nodeName: h6, containers: [{name: a, image: absent, imagePullPolicy: Never}]}}}}'
edit_plan 'retry: 1, drain: true'
expect_update 7
await_plan 'Progressing 1/2 h6: Draining'
contains 'the boot entries' "$(tool 6 efibootmgr)" 'BootNext: 0001'
edit_plan 'paused: true'
is_withdrawn() { [[ $(k get node h6 -o 'jsonpath={.metadata.annotations}') == *Downloaded* ]]; }
eventually 20 is_withdrawn
reset 6
equal 'the slot after a power cut' "$(booted_slot 6)" A
eventually 20 is_ready 6

echo 'with EFI the slot counts once it is marked'
edit_plan 'paused: false, drain: false'
expect_reboot 6
await_plan 'Progressing 1/2 h6: Verifying: the firmware has not marked'
mark_good 6
await_plan 'Complete 2/2'
equal 'the slots' "$(booted_slot 6) $(booted_slot 7)" 'B B'

echo 'a new plan for the running bundle keeps the previous firmware'
k delete updateplan firmware
apply_plan 2
await_plan 'Complete 2/2'
equal 'the previous firmware' "$(version_in 6 A) $(version_in 7 A)" '1 1'
equal 'the devices that ask for a reboot' "$(rebooting)" ''

echo 'but not after other firmware was installed by hand'
k delete updateplan firmware
make_bundle 3
for slot in A B; do
  tool 7 rauc install "$BUNDLES/3.raucb" > /dev/null
  reset 7
  mark_good 7
  equal 'the booted slot' "$(booted_slot 7)" $slot
done
apply_plan 2
expect_update 7
await_plan 'Complete 2/2'
