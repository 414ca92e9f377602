#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# post-build.sh TARGET_DIR BOARD: Buildroot runs this before it packs the root file system.
set -eu
board=$(dirname "$0")/../$2

install -d "$1/boot"
install -D -m 0644 "$board/config.yaml" "$1/etc/coracle/config.yaml"
