#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# deps.sh [PACKAGE...]: installs the Debian packages that building and starting a bootable image need, and those named.
set -eu
cd "$(dirname "$0")/../.."
exec tools/deps.sh --only busybox-static binutils cpio kmod mtools dosfstools fdisk squashfs-tools fakeroot ca-certificates python3 xz-utils u-boot-tools "$@"
