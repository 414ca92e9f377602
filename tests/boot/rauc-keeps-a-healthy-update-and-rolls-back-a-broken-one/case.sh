# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-armv7-rauc
# Version 1 is flashed, version 2 is a good update, and with the configuration of version 3 Coracle cannot start.

build_version() {  # build_version VERSION TRIAL_TIMEOUT
  mkdir -p "overlay-$1/etc/default"
  echo "TRIAL_TIMEOUT=$2" > "overlay-$1/etc/default/rauc"
  VERSION=$1 OVERLAY=$PWD/overlay-$1 build_image qemu-armv7-rauc "version-$1"
}

running_version() { on 1 "sed -n 's/^VERSION_ID=//p' /etc/os-release"; }
boot_status() { on 1 'rauc status --output-format=shell' | sed -n "s/^RAUC_SLOT_BOOT_STATUS_$(slot_number "$1")='\(.*\)'/\1/p"; }
slot_number() { on 1 'rauc status --output-format=shell' | sed -n "s/^RAUC_SLOT_BOOTNAME_\([0-9]*\)='$1'/\1/p"; }

update_to() {  # update_to VERSION: the commands of the manual
  on 1 "wget -q -O /var/lib/update.raucb http://172.30.0.1:8000/version-$1/update.raucb && rauc install /var/lib/update.raucb"
  on 1 'coracle node prepare-reboot --wait && { (sleep 1; reboot) & }'
}

check_workload() {
  wait_until_healthy 1
  await prints "Hello from Coracle." k exec deployment/demo -- wget -q -O - http://demo.default.svc.cluster.local
}

build_version 1 "${PATIENCE}s"
build_version 2 "${PATIENCE}s"
mkdir -p overlay-3/etc/coracle
echo 'max-pods: many' > overlay-3/etc/coracle/config.yaml
build_version 3 5s
busybox httpd -f -p 172.30.0.1:8000 &
web_server=$!

board flash 1 version-1
power_on 1
wait_until_healthy 1
use_server 1
deploy_demo
equal "the flashed version" "$(running_version)" 1

update_to 2
await prints "A B slot.trial" started_slots
check_workload
equal "the version after the update" "$(running_version)" 2
await prints good boot_status B
contains "the system's log" "$(on 1 'cat /var/log/messages')" "trial: healthy"
k create configmap written-by-version-2

# Slot B starts again, now without a trial, only because it was marked good.
update_to 3
await prints "A B slot.trial A slot.trial B" started_slots
contains "the console" "$(cat device-1/console.log)" "Coracle is not healthy after the update"
check_workload
equal "the version after the roll-back" "$(running_version)" 2
equal "the broken slot" "$(boot_status A)" bad
k get configmap written-by-version-2
kill $web_server
rm -r version-?
