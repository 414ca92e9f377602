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
check_rollback 'sed -i "/^auto eth0/d" etc/network/interfaces; echo TRIAL_TIMEOUT=2m > etc/default/rauc
  echo "ip link add pods0 type bridge; ip addr add 192.0.2.1/24 dev pods0" > etc/init.d/S41bridge; chmod +x etc/init.d/S41bridge' "had a network address"
# As with a disk that hangs, neither the state of the slots nor `reboot` returns.
check_rollback 'printf "#!/bin/sh\nsleep 9999\n" > usr/lib/rauc/slot-state; ln -sf /usr/lib/rauc/slot-state sbin/reboot' "resetting the board"
