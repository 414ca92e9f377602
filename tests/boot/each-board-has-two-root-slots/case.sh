# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# packages: genimage rauc
. "$TOP/tests/boot/post_image.sh"
use_debian_programs genimage rauc

label_of() { e2label "images/disk.img?offset=$((512 * $(start_sector "$1")))"; }

for defconfig in "$TOP"/board-configs/*/defconfig; do
  name=$(basename "${defconfig%/*}")
  rm -rf target images
  mkdir -p target images/{rpi-firmware/overlays,efi-part/EFI/BOOT}
  for file in {,z,bz}Image u-boot.{bin,img} MLO {boot,grub}.img efi-part/EFI/BOOT/bootx64.efi \
    {am335x-boneblack,bcm2710-rpi-zero-2-w,bcm2711-rpi-{4-b,cm4}}.dtb \
    rpi-firmware/{bootcode.bin,start{,4}.elf,fixup{,4}.dat,{config,cmdline}.txt}; do
    head -c 512 /dev/urandom > "images/$file"
  done

  refuses "enable BR2_CORACLE_AB_UPDATES" env BR2_CONFIG=/dev/null "$COMMON/post-build.sh" target "$name"
  post_image "$name" "$defconfig"
  equal "partition 4 of $name" "$(label_of 4)" coracle-data
  equal "the slots of $name" "$(slot_state get-primary) $(slot_state get-state B)" "A bad"
  contains "the bundle" "$(rauc info --keyring target/etc/rauc/keyring.pem images/update.raucb)" "'coracle-$name'"
  equal "repeated logins of $name" "$(sort target/etc/inittab | uniq -d)" ""
done
rm -r images
