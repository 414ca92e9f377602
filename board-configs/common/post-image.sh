#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# post-image.sh BINARIES_DIR BOARD: Buildroot runs this last. It writes disk.img as the board's updates/genimage.cfg says.
set -eu
common=$(dirname "$0")
board=$common/../$2
. "$common/updates/build.sh"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

cp "$common/coracle.yaml.example" "$1"
write_boot_files "$1" "$scratch"
write_bundle "$1" "$scratch"
mkdir "$scratch/empty"
genimage --includepath "$board/updates:$common/updates" --config genimage.cfg --inputpath "$1" --outputpath "$1" \
	--rootpath "$scratch/empty" --tmppath "$scratch/genimage"
