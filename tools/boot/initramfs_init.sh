#!/bin/busybox sh
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh
# /init of the initramfs. Debian's kernel has the disk driver and squashfs only as modules. If this script ends, the kernel panics.
set -e
busybox mount -t devtmpfs devtmpfs /dev
busybox mount -t proc proc /proc
for module in /lib/modules/*/*.ko; do
  module=${module##*/}
  busybox modprobe "${module%.ko}"
done
busybox mount -t squashfs -o ro /dev/vda2 /root
busybox umount /proc
busybox mount --move /dev /root/dev
exec busybox switch_root /root /sbin/init
