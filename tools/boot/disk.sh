# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154
# Sourced by build.sh: the partitions. The image ends after the root; a device creates its data partition, number 3, in the
# rest of its disk. Offsets and sizes are in MiB.

BOOT_SIZE=16
SMALLEST_ROOT_SIZE=31  # leaves room to grow, so that a later image fits the same partitions

mebibytes() { echo $((($(stat -c %s "$1") + 1048575) / 1048576)); }

make_fat() {  # make_fat FILE LABEL SIZE FILE...
  mkfs.vfat -n "$2" -C "$1" $(($3 * 1024)) > /dev/null
  mcopy -i "$1" "${@:4}" ::
}

write_at() { dd if="$2" of="$work/disk.img" bs=1M seek="$1" conv=notrunc,sparse status=none; }  # write_at OFFSET FILE

root_size() {
  local size
  size=$(mebibytes "$work/root.squashfs")
  echo $((size > SMALLEST_ROOT_SIZE ? size : SMALLEST_ROOT_SIZE))
}

make_disk() {
  local size
  size=$(root_size)
  truncate -s $((1 + BOOT_SIZE + size))M "$work/disk.img"
  sfdisk --quiet --no-reread --no-tell-kernel "$work/disk.img" << END
label: dos
start=1MiB, size=${BOOT_SIZE}MiB, type=e, bootable
size=${size}MiB, type=83
END
  make_fat "$work/boot.fat" BOOT $BOOT_SIZE "$work"/{vmlinuz,initrd}
  write_at 1 "$work/boot.fat"
  write_at $((1 + BOOT_SIZE)) "$work/root.squashfs"
}
