#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# post-image.sh BINARIES_DIR BOARD: Buildroot runs this last. It writes disk.img as the board's genimage.cfg describes it.
set -eu
common=$(dirname "$0")
board=$common/../$2
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

[ ! -d "$board/boot" ] || cp -R "$board/boot/." "$1"
cp "$common/coracle.yaml.example" "$1"
mkdir "$scratch/empty"
genimage --includepath "$board:$common" --config genimage.cfg --inputpath "$1" --outputpath "$1" \
	--rootpath "$scratch/empty" --tmppath "$scratch/genimage"
