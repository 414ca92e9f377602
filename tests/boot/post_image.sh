# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# Sourced by the cases that run the boards' scripts without Buildroot, with Debian's tools. They need the packages genimage and rauc.
DEBIAN=$TOP/build/debian/boot-tests COMMON=$TOP/board-configs/common

use_debian_programs() {  # use_debian_programs NAME...
  local name
  mkdir -p bin
  for name; do
    printf '#!/bin/sh\nexec %q --library-path %q %q "$@"\n' "$DEBIAN/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2" \
      "$DEBIAN/lib/x86_64-linux-gnu:$DEBIAN/usr/lib/x86_64-linux-gnu" "$DEBIAN/usr/bin/$name" > "bin/$name"
    chmod +x "bin/$name"
  done
  PATH=$PWD/bin:$PATH
}

# post_image BOARD CONFIGURATION: makes images/disk.img of the directories target and images
post_image() (
  export BASE_DIR=$PWD BUILD_DIR=$PWD TARGET_DIR=$PWD/target BR2_CONFIG=$2 CORACLE_VERSION=1
  cp -a "$COMMON"/{overlay,services}/. target
  touch target/etc/inittab
  echo 'root::::::::' > target/etc/shadow  # as Buildroot leaves it without a password
  "$COMMON/post-build.sh" target "$1"
  [[ $1 == qemu-* ]] || equal "root's password on hardware" "$(cut -d: -f2 target/etc/shadow)" '*'
  mksquashfs target images/rootfs.squashfs -quiet -no-progress -noappend -Xcompression-level 1
  "$COMMON/post-image.sh" "$PWD/images" "$1"
)

slot_state() {  # The directory boot stands in for the mounted boot partition.
  rm -rf boot
  mkdir boot
  mcopy -i images/disk.img@@4M '::*.*' boot
  SLOT_DISK=images/disk.img SLOT_BOOT=boot SLOT_CMDLINE=cmdline "$COMMON/services/usr/lib/rauc/slot-state" "$@" || return
  [ ! -e boot/trial.env ] || mcopy -o -i images/disk.img@@4M boot/trial.env ::
}

start_sector() { partx -g -o START --nr "$1" images/disk.img | xargs; }  # start_sector PARTITION
