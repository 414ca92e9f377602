#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# build.sh BUILD BOARD: `make image BOARD=...`. Makes the bootable disk image build/boot/BOARD/disk.img.
# BUILD holds a coracle for this machine; one for another architecture is cross-compiled. tools/boot/README.md has the variables
# IMAGES, MODULES, OVERLAY and VERSION. PROGRAMS names a build to take the board's programs from, and
# OUTPUT another directory for the result. PARTS=only stops after downloading and compiling, and PARTS=ready skips those.
set -euo pipefail
umask 022
cd "$(dirname "$0")/../.."
PATH=$PATH:/usr/sbin:/sbin
host_build=$1 board=${2:-}

die() { echo "image: $*" >&2; exit 1; }

case $board in
  qemu-armv7) arch=armhf triplet=arm-linux-gnueabihf flavour=armmp platform=linux/arm/v7 bus=virtio_mmio ;;
  qemu-aarch64) arch=arm64 triplet=aarch64-linux-gnu flavour=arm64 platform=linux/arm64 bus=virtio_mmio ;;
  qemu-x86_64) arch=amd64 triplet=x86_64-linux-gnu flavour=amd64 platform=linux/amd64 bus=virtio_pci ;;
  *) die "cannot build an image for BOARD=$board; use qemu-aarch64, qemu-armv7 or qemu-x86_64 (other boards: board-configs/README.md)" ;;
esac
[ -z "${UPDATES:-}" ] || die "UPDATES is no longer supported; the Buildroot images have A/B updates (docs/boards.md)"
read -ra archives <<< "${IMAGES:-}"
for archive in "${archives[@]}"; do [ -e "$archive" ] || die "IMAGES: $archive does not exist"; done
[ -z "${OVERLAY:-}" ] || [ -d "$OVERLAY" ] || die "OVERLAY: $OVERLAY is not a directory"
version=${VERSION:-$(git --git-dir=.git describe --always 2> /dev/null || echo unknown)}
[[ $version =~ ^[A-Za-z0-9._+~-]+$ ]] || die "VERSION may have only letters, digits and . _ + ~ -"

out=${OUTPUT:-build/boot/$board}
kernel=build/debian/kernel-$arch userland=build/debian/userland-$arch
work=$out/work root=$out/work/root
if [ -z "${PROGRAMS:-}" ] && [ "$arch" = "$(dpkg --print-architecture)" ]; then PROGRAMS=$host_build; fi
programs=${PROGRAMS:-build/$arch-trixie}
. tools/boot/root.sh
. tools/boot/disk.sh

obtain_parts() {
  tools/boot/deps.sh
  [ -n "${PROGRAMS:-}" ] || tools/cross.sh "$arch-trixie" coracle coracle-shim
  tools/debian_unpack.sh bookworm "$arch" "$kernel" "linux-image-$flavour!"
  # Debian 13's programs and libraries have a time_t of 64 bits on every architecture.
  tools/debian_unpack.sh trixie "$arch" "$userland" busybox-static crun e2fsprogs fdisk 'util-linux!' 'tzdata!' 'drbd-utils!'
}

[ "${PARTS:-}" = ready ] || obtain_parts
[ "${PARTS:-}" != only ] || exit 0
[ "$(id -u)" = 0 ] || PARTS=ready exec fakeroot tools/boot/build.sh "$@"  # the root file system has owners and device nodes
rm -rf "$work"
mkdir -p "$work"
echo "assembling the image for $board"
make_kernel "$work/vmlinuz"
make_initramfs "$work/initrd"
make_root
[ -z "${OVERLAY:-}" ] || copy_tree "$OVERLAY"
mksquashfs "$root" "$work/root.squashfs" -comp lz4 -Xhc -noappend -quiet -no-progress
make_disk
list_footprint > "$out/footprint.txt"
echo "$board" > "$out/board"
mv "$work"/{vmlinuz,initrd,root.squashfs,disk.img} "$out"
rm -rf "$work"
(cd "$out" && stat -c '%10s  %n' vmlinuz initrd root.squashfs disk.img)
echo "The image is $out/disk.img. Start it with: make boot BOARD=$board"
