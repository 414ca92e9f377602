# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# image has: update.raucb rootfs.squashfs key.pem
. "$TOP/tests/firmware/updates.sh"

check_rollback() {  # check_rollback SCRIPT CONSOLE_TEXT: the script breaks the root file system
  make_bundle "echo TRIAL_TIMEOUT=30 > etc/default/rauc; $1"
  install_update
  reboot_through "B slot.trial A"
  console_has "$2" || fail "the console lacks: $2"
  check_state
  equal "the next slot" "$(primary_slot)" A
}

flash 1
start_board
create_state
check_rollback 'echo "max-pods: many" > etc/coracle/config.yaml' "Coracle is not healthy after the update"
contains "the recorded reason" "$(on 1 'cat /var/lib/rauc/last-update.log')" max-pods
check_rollback 'rm boot/*Image' "/boot/"
contains "the recorded outcome" "$(on 1 'cat /var/lib/rauc/last-update.log')" "Not confirmed"
check_rollback 'rm bin/busybox' "Kernel panic"
check_rollback 'echo "echo This script hangs; sleep 9999" > etc/init.d/S40network' "This script hangs"
check_rollback 'sed -i "/^auto eth0/d" etc/network/interfaces; echo TRIAL_TIMEOUT=2m > etc/default/rauc' "had a network address"
