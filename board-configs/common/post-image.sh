#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# post-image.sh BINARIES_DIR BOARD: Buildroot runs this last. It writes disk.img as the board's genimage.cfg describes it.
set -eu
common=$(dirname "$0")
board=$common/../$2
. "$common/updates/build.sh"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

[ ! -d "$board/boot" ] || cp -R "$board/boot/." "$1"
cp "$common/coracle.yaml.example" "$1"
layouts=$board:$common
if has_ab_updates; then
	layouts=$board/updates:$common/updates
	write_boot_files "$1" "$scratch"
	write_bundle "$1" "$scratch"
fi
mkdir "$scratch/empty"
genimage --includepath "$layouts" --config genimage.cfg --inputpath "$1" --outputpath "$1" \
	--rootpath "$scratch/empty" --tmppath "$scratch/genimage"
