# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# boards: qemu-x86_64
# packages: genimage rauc grub-common grub-pc-bin grub-efi-amd64-bin ovmf
# The disks and GRUB scripts of both x86 boards, with Debian's GRUB and kernel.
. "$TOP/tests/boot/post_image.sh"
use_debian_programs genimage rauc grub-mkimage

make_disk() {  # make_disk BOARD PLATFORM PREFIX FILE
  local defconfig=$TOP/board-configs/$1/defconfig
  rm -rf target images
  mkdir -p target/boot images/efi-part/EFI/BOOT
  cp "$TOP"/build/debian/kernel-amd64/boot/vmlinuz-* target/boot/bzImage
  cp "$DEBIAN/usr/lib/grub/i386-pc/boot.img" images
  sed -n 's/^BR2_TARGET_GRUB2_BUILTIN_MODULES_.*="\(.*\)"/\1/p' "$defconfig" |
    xargs grub-mkimage -d "$DEBIAN/usr/lib/grub/$2" -O "$2" -p "$3" -o "images/$4"
  post_image "$1" "$defconfig"
}

expect_boot() {  # expect_boot END_OF_COMMAND_LINE
  local emulator
  : > console.log
  qemu-system-x86_64 -accel tcg -m 1024 -nodefaults -vga std -display none -serial file:console.log "${firmware[@]}" \
    -drive file=images/disk.img,if=virtio,format=raw &
  emulator=$!
  await grep -q BIOS-provided console.log
  kill $emulator
  wait $emulator
  tr -d '\r' < console.log | grep -a 'Command line:' > cmdline
  equal "the slot" "$(sed 's/.*rauc.slot=//' cmdline)" "$1"
}

check_slots() {  # check_slots ROOT_OF_B
  dd if=images/rootfs.squashfs of=images/disk.img seek="$(start_sector 3)" conv=notrunc
  slot_state set-primary B
  expect_boot "B slot.trial"
  contains "the command line" "$(cat cmdline)" "root=$1 "
  ! slot_state set-state A bad || fail "the only good slot could be overwritten"
  expect_boot A
  echo rauc.slot=B > cmdline
  slot_state set-state B good
  for slot in B B B A; do expect_boot $slot; done  # no boot here reaches the scripts, and the sixth falls back
  dd if=/dev/zero of=images/disk.img seek="$(start_sector 3)" count=1 conv=notrunc
  expect_boot A
  dd if=/dev/urandom of=images/disk.img seek=4096 count=1 conv=notrunc
  head -c 512 /dev/urandom | mcopy -o -i images/disk.img@@4M - ::trial.env
  expect_boot A
}

firmware=()
make_disk qemu-x86_64 i386-pc '(hd0,msdos1)/boot/grub' grub.img
check_slots /dev/vda3

firmware=(-bios "$DEBIAN/usr/share/ovmf/OVMF.fd")
make_disk x86_64-gateway x86_64-efi /EFI/BOOT efi-part/EFI/BOOT/bootx64.efi
check_slots "PARTUUID=$(partx -g -o UUID --nr 3 images/disk.img)"
rm -r images
