# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# image has: update.raucb rootfs.squashfs
. "$TOP/tests/firmware/updates.sh"

slot_b_has() { cmp -s -n "$1" "$IMAGE/rootfs.squashfs" device-1/disk.img 0 "$slot_b"; }  # slot_b_has BYTES: of the update
restart_in() {  # restart_in SLOTS
  board cut 1
  power_on 1
  check_state
  equal "the slots" "$(started_slots)" "$1"
}

flash 1
slot_b=$((512 * $(partx -g -o START --nr 3 device-1/disk.img)))
start_board
create_state
cp "$IMAGE/update.raucb" .
download 1 update.raucb /var/lib/update.raucb

# While the slot is written, on a card that takes 256 KiB a second.
board off 1
power_on 1 --qemu '-set drive.disk.throttling.bps-write=262144'
on 1 'rauc install /var/lib/update.raucb > /dev/null 2>&1 &'
await slot_b_has 1M
restart_in A
! slot_b_has "$(stat -Lc %s "$IMAGE/rootfs.squashfs")" || fail "the cut came after the slot was complete"

# After the installation, and then during the trial. An agent without a server cannot pass that.
on 1 'rauc install /var/lib/update.raucb'
board cut 1
printf '%s\n' 'role: agent' 'join: 172.30.0.1' 'data-dir: /run/agent' | put_boot_file 1 coracle.yaml
power_on 1
contains "an update during the trial" "$(on 1 'rauc install /var/lib/update.raucb' || true)" "A is the only good slot"
equal "the slots" "$(started_slots)" "B slot.trial"
board cut 1
mdel -i "$(board boot-partition 1)" ::coracle.yaml
restart_in A

# After the trial.
on 1 'rauc install /var/lib/update.raucb'
restart_in "B slot.trial"
await prints B primary_slot
restart_in B

# A cut may destroy the sector that is being written.
board cut 1
for sector in 4096 6144; do dd if=/dev/urandom of=device-1/disk.img seek=$sector count=1 conv=notrunc; done
restart_in A
