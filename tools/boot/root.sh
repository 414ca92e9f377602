# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154
# Sourced by build.sh: the kernel, the initramfs and the root file system.

# What the kernel loads on demand for Pods and Services, then the board's devices and file systems.
ROOT_MODULES=(overlay bridge br_netfilter veth nf_tables nft_chain_nat nft_nat nft_ct nft_masq nft_numgen nft_hash nft_reject_ipv4
  nft_reject_ipv6 nft_reject_inet nft_fib_ipv4 nft_fib_ipv6 nft_fib_inet nf_conntrack_netlink vxlan wireguard drbd hmac sha256_generic
  virtio_net virtio_console virtio_rng loop ext4 crc32c_generic vfat nls_cp437 nls_ascii)

# A kernel that unpacks itself takes seconds under emulation. The ARM kernels get a form that the boot loader unpacks.
make_kernel() {  # make_kernel FILE
  local original offset
  original=$(echo "$kernel"/boot/vmlinuz-*)
  case $arch in
    amd64) cp "$original" "$1" ;;
    arm64) gzip -n < "$original" > "$1" ;;
    armhf)
      offset=$(LC_ALL=C grep -obUaP '\xfd7zXZ\x00\x00' "$original" | tail -n 1 | cut -d: -f1)
      dd if="$original" bs=1M iflag=skip_bytes skip="$offset" status=none | xz -d --single-stream | gzip -n > "$work/Image.gz"
      mkimage -A arm -T kernel -C gzip -a 0x40208000 -e 0x40208000 -d "$work/Image.gz" "$1" > /dev/null
      ;;
  esac
}

strip_file() { "$(command -v "$triplet-strip" || echo strip)" "$@"; }

add_modules() {  # add_modules ROOT MODULE...: with the modules that they depend on
  local release from to
  release=$(basename "$kernel"/lib/modules/*)
  from=$kernel/lib/modules/$release to=$1/lib/modules/$release
  [ -e "$from/modules.dep" ] || depmod -b "$kernel" "$release"
  mkdir -p "$to"
  cp "$from"/modules.{order,builtin,builtin.modinfo} "$to"
  modprobe -C /dev/null -d "$kernel" -S "$release" -a --show-depends "${@:2}" | awk '$1 == "insmod" {print $2}' | sort -u | xargs cp -t "$to"
  strip_file --strip-debug --remove-section=.BTF "$to"/*.ko  # also drops the signatures, which are slow to verify
  depmod -b "$1" "$release"
  rm "$to"/modules.{*.bin,order,builtin.modinfo,symbols}  # BusyBox reads only the text files
}

make_initramfs() {  # make_initramfs FILE
  local tree=$work/initramfs
  mkdir -p "$tree"/{dev,proc,root}
  install -D "$userland/usr/bin/busybox" "$tree/bin/busybox"
  install tools/boot/initramfs_init.sh "$tree/init"
  add_modules "$tree" "$bus" virtio_blk squashfs
  (cd "$tree" && find . | sort | cpio -o -H newc -R 0:0 --quiet) > "$1"
}

needed_libraries() { readelf -d "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'; }

# The userland's libraries come first. The others are those that the daemon was linked with.
find_library() {  # find_library NAME
  local sysroot="" file
  [ ! -d "$programs.sysroot" ] || sysroot=$programs.sysroot
  for file in {"$userland","$sysroot"}/{usr/,}lib/"$triplet/$1"; do
    if [ -e "$file" ]; then echo "$file"; return; fi
  done
  die "cannot find the library $1 for $arch"
}

add_libraries() {  # add_libraries PROGRAM: all that it needs, directly or not
  local name file
  for name in $(needed_libraries "$1"); do
    [ ! -e "$root/usr/lib/$name" ] || continue
    file=$(find_library "$name")
    install "$file" "$root/usr/lib/$name"
    add_libraries "$file"
  done
}

add_programs() {  # add_programs FILE...: each replaces BusyBox's applet of that name
  local file
  for file; do
    rm -f "$root/usr/bin/${file##*/}"
    install "$file" "$root/usr/bin"
    add_libraries "$file"
  done
}

copy_tree() { tar -C "$1" --owner=0 --group=0 -c . | tar -C "$root" -x --keep-directory-symlink --no-overwrite-dir; }

add_skeleton() {
  local applet
  mkdir -p "$root"/{boot,dev,etc/ssl/certs,mnt,proc,root,run,sys,tmp,usr/{bin,lib,share},var/{lib,log}}
  ln -s usr/bin "$root/bin"
  ln -s usr/bin "$root/sbin"
  ln -s bin "$root/usr/sbin"
  ln -s usr/lib "$root/lib"
  ln -s usr/lib "$root/lib64"
  ln -s ../run "$root/var/run"
  ln -s ../run/lock "$root/var/lock"
  ln -s ../run/resolv.conf "$root/etc/resolv.conf"
  ln -s ../proc/self/mounts "$root/etc/mtab"
  echo 'root:x:0:0:root:/root:/bin/sh' > "$root/etc/passwd"
  echo 'root:x:0:' > "$root/etc/group"
  printf '127.0.0.1 localhost\n::1 localhost\n' > "$root/etc/hosts"
  printf 'ID=coracle\nVERSION_ID=%s\nPRETTY_NAME="Coracle image %s for %s"\n' "$version" "$version" "$board" > "$root/etc/os-release"
  install "$userland/usr/bin/busybox" "$root/usr/bin"
  # The board's BusyBox cannot run here, so the list of applets is that of this machine's.
  for applet in $(busybox --list | grep -vx busybox); do ln -s busybox "$root/usr/bin/$applet"; done
  cp -a "$userland/usr/share/zoneinfo" "$root/usr/share"
  cat /usr/share/ca-certificates/mozilla/*.crt > "$root/etc/ssl/certs/ca-certificates.crt"
}

add_coracle() {
  local program
  for program in coracle coracle-shim; do strip_file -o "$root/usr/bin/$program" "$programs/$program"; done
  add_libraries "$root/usr/bin/coracle"
  add_programs "$userland/usr/bin/crun"
  copy_tree rootfs-overlay
  rm -r "$root/usr/lib/systemd"
  [ ! -e "board-configs/$board/config.yaml" ] || install -m 644 "board-configs/$board/config.yaml" "$root/etc/coracle"
}

add_firmware_images() {
  local archive name
  name=${platform#linux/}
  BUSYBOX=$userland/usr/bin/busybox ARCHITECTURE=${name%/*} tools/demo_image.sh "$work/demo.tar"
  for archive in "$work/demo.tar" "${archives[@]}"; do
    "$host_build/coracle" image unpack "$archive" --config /dev/null --platform "$platform" --firmware-dir "$root/usr/lib/coracle/images"
  done
}

make_root() {
  local more_modules
  read -ra more_modules <<< "${MODULES:-}"
  add_skeleton
  add_coracle
  add_programs "$userland"/usr/sbin/{e2fsck,mke2fs,sfdisk} "$userland/usr/bin/partx"
  add_programs "$userland/usr/sbin/drbdmeta" "$userland/usr/lib/drbd/drbdsetup-84"
  install -m 644 "$userland/etc/mke2fs.conf" "$root/etc"
  add_modules "$root" "${ROOT_MODULES[@]}" "${more_modules[@]}"
  copy_tree tools/boot/rootfs
  add_firmware_images
}

library_closure() {  # library_closure FILE...: the libraries of the root that they need, directly or not
  local file name
  for file; do
    for name in $(needed_libraries "$file"); do
      echo "$root/usr/lib/$name"
      library_closure "$root/usr/lib/$name"
    done
  done | sort -u
}

# Prints the sizes of what Coracle adds to a root file system that has glibc.
list_footprint() {
  local files
  mapfile -t files < <(library_closure "$root"/usr/bin/{coracle,crun} | grep -vE '/(libc|libm|ld-linux[^/]*)\.so')
  files=("$root"/usr/bin/{coracle,coracle-shim,crun} "${files[@]}")
  stat -c '%10s  %n' "${files[@]}" | sed "s|$root||" | awk '{print; sum += $1} END {printf "%10d  in all\n", sum}'
  mksquashfs "${files[@]}" "$work/footprint" -comp zstd -Xcompression-level 9 -noappend -quiet -no-progress
  stat -c '%10s  in a squashfs with zstd' "$work/footprint"
}
