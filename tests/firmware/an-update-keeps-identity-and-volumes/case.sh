# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# image has: update.raucb rootfs.squashfs
. "$TOP/tests/firmware/updates.sh"
flash 1
start_board
create_state

mkdir other-key
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=other -keyout other-key/key.pem -out other-key/cert.pem
UPDATE_KEY_DIR=other-key make_bundle true
contains "a bundle with another signature" "$(install_update || true)" "signature verification failed"
equal "the next slot" "$(primary_slot)" A

cp "$IMAGE/update.raucb" .
install_update
reboot_through "B slot.trial"
check_state
await prints B primary_slot
await on 1 'grep Kept /var/lib/rauc/last-update.log'
reboot_through B
check_state

# Going back by hand.
on 1 'rauc status mark-active other'
reboot_through "A slot.trial"
await prints A primary_slot

# The boot loader leaves a good slot whose programs are damaged, and one that it cannot read.
board off 1
slot_a=$(partx -g -o START --nr 2 device-1/disk.img | xargs)
mksquashfs root/boot kernel-only.img -keep-as-directory -quiet -no-progress -Xcompression-level 1
dd if=kernel-only.img of=device-1/disk.img seek="$slot_a" conv=notrunc
power_on 1
check_state
equal "the slots" "$(started_slots)" "A A A A A B"
board cut 1
dd if=/dev/zero of=device-1/disk.img seek="$slot_a" count=1 conv=notrunc
power_on 1
await prints "A B" started_slots
