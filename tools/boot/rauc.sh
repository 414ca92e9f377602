# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154
# Sourced by build.sh for UPDATES=rauc: two slots of kernel and root, U-Boot to choose between them, and a signed update bundle.

ROOT_MODULES+=(dm_verity sha256_generic)
SLOT_ROOT_SIZE=63
certificate=${RAUC_CERT:-build/boot/development.crt} key=${RAUC_KEY:-build/boot/development.key}

# shellcheck disable=SC2016  # U-Boot expands these variables.
case $arch in
  armhf)
    boot_loader=qemu_arm/u-boot.bin
    boot_variables=('state 0x42000000' 'kernel_at 0x43000000' 'initrd_at 0x44000000' 'board_args console=ttyAMA0')
    start_kernel='bootm ${kernel_at} ${initrd_at}:${filesize} ${fdt_addr}' ;;
  amd64)
    boot_loader=qemu-x86/u-boot.rom
    boot_variables=('state 0x1f00000' 'kernel_at 0x2000000' 'initrd_at 0x6000000'
      'board_args console=ttyS0 mitigations=off nokaslr swiotlb=noforce no_timer_check')
    start_kernel='zboot ${kernel_at} 0 ${initrd_at} ${filesize}' ;;
esac

obtain_rauc() {
  tools/debian_unpack.sh trixie "$arch" "$userland-rauc" rauc libubootenv-tool 'u-boot-qemu!'
  tools/boot/host_rauc.sh --obtain
  [ -z "${RAUC_CERT:-}${RAUC_KEY:-}" ] || [[ -r ${RAUC_CERT:-} && -r ${RAUC_KEY:-} ]] || die "RAUC_CERT and RAUC_KEY must both name files"
  mkdir -p build/boot
  [ -e "$key" ] || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 7300 -subj "/CN=Coracle development" \
    -keyout "$key" -out "$certificate" 2> /dev/null
}

add_rauc() {
  add_programs "$userland-rauc"/usr/bin/{rauc,dbus-daemon,fw_printenv,fw_setenv}
  copy_tree tools/boot/rauc
  sed -i "s/@BOARD@/$board/" "$root/etc/rauc/system.conf"
  install -m 644 "$certificate" "$root/etc/rauc/keyring.pem"
}

make_bundle() {
  local content=$work/bundle
  mkdir "$content"
  cp "$work/kernel.fat" "$content/kernel.img"
  cp "$work/root.squashfs" "$content/root.img"
  cat > "$content/manifest.raucm" << END
[update]
compatible=coracle-$board
version=$version
[bundle]
format=verity
[image.kernel]
filename=kernel.img
[image.root]
filename=root.img
END
  rm -f "$out/update.raucb"
  tools/boot/host_rauc.sh bundle --cert "$certificate" --key "$key" --mksquashfs-args='-comp lz4' \
    "$content" "$out/update.raucb" > "$work/rauc.log" 2>&1 || die "rauc: $(cat "$work/rauc.log")"
}

# Partition 2 is an extended one. It holds kernel and root of slot A as 5 and 6, and those of slot B as 7 and 8.
make_rauc_disk() {
  local slot_size=$((1 + BOOT_SIZE + 1 + SLOT_ROOT_SIZE)) first=$((1 + BOOT_SIZE)) start
  [ "$(root_size)" -le $SLOT_ROOT_SIZE ] || die "the root takes $(root_size) MiB, and a slot has $SLOT_ROOT_SIZE"
  truncate -s $((first + 2 * slot_size))M "$work/disk.img"
  {
    echo "start=1MiB, size=${BOOT_SIZE}MiB, type=e, bootable"
    echo "start=${first}MiB, size=$((2 * slot_size))MiB, type=5"
    for start in $first $((first + slot_size)); do
      echo "start=$((start + 1))MiB, size=${BOOT_SIZE}MiB, type=e"
      echo "start=$((start + BOOT_SIZE + 2))MiB, size=${SLOT_ROOT_SIZE}MiB, type=83"
    done
  } | sfdisk --quiet --label dos --no-reread --no-tell-kernel "$work/disk.img"
  printf '%s\n' 'BOOT_ORDER=A B' BOOT_A_LEFT=9 BOOT_B_LEFT=0 | mkenvimage -s 512 -o "$work/environment" -
  dd if="$work/environment" of="$work/disk.img" bs=512 seek=1024 conv=notrunc status=none
  printf 'setenv %s\n' "${boot_variables[@]}" "start_kernel '$start_kernel'" | cat - tools/boot/select_slot.cmd > "$work/boot.cmd"
  mkimage -A arm -T script -C none -d "$work/boot.cmd" "$work/boot.scr" > /dev/null
  make_fat "$work/boot.fat" BOOT "$BOOT_SIZE" "$work/boot.scr"
  make_fat "$work/kernel.fat" KERNEL "$BOOT_SIZE" "$work"/{vmlinuz,initrd}
  write_at 1 "$work/boot.fat"
  write_at $((first + 1)) "$work/kernel.fat"
  write_at $((first + BOOT_SIZE + 2)) "$work/root.squashfs"
  cp "$userland-rauc/usr/lib/u-boot/$boot_loader" "$out/u-boot.bin"
  make_bundle
}
