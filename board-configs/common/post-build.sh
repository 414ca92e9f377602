#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# post-build.sh TARGET_DIR BOARD: Buildroot runs this before it packs the root file system.
set -eu
common=$(dirname "$0")
board=$common/../$2
. "$common/updates/build.sh"

if ! grep -qx BR2_CORACLE_AB_UPDATES=y "$BR2_CONFIG"; then
	echo "Disks with one root partition are no longer built; enable BR2_CORACLE_AB_UPDATES and U-Boot or GRUB" >&2
	exit 1
fi
install -d "$1/boot"
install -D -m 0644 "$board/config.yaml" "$1/etc/coracle/config.yaml"
# The random seed is saved on the data partition, which S05partitions mounts.
[ ! -e "$1/etc/init.d/S01seedrng" ] || mv "$1/etc/init.d/S01seedrng" "$1/etc/init.d/S06seedrng"
# Anybody can reach the console of a device in the field. That of an emulator is its owner's.
case $2 in
qemu-*) ;;
*) sed -i 's/^root::/root:*:/' "$1/etc/shadow" ;;
esac
# Logins on further consoles.
if [ -e "$board/inittab" ] && logins=$(grep -v '^#' "$board/inittab" | grep -vxFf "$1/etc/inittab"); then
	echo "$logins" >> "$1/etc/inittab"
fi
configure_rauc "$1"
