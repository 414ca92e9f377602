#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Puts conda-forge's SeaweedFS into build/seaweedfs/bin for the tests, since Debian has none. Nothing is installed.
set -euo pipefail
cd "$(dirname "$0")/.."
[ ! -x build/seaweedfs/bin/weed ] || exit 0
mkdir -p build/seaweedfs/bin
scratch=$(mktemp -d "$PWD/build/seaweedfs/new.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
timeout 600 micromamba create -y -p "$scratch/conda" -c conda-forge seaweedfs=4 > build/seaweedfs/fetch.log 2>&1
strip -o "$scratch/weed" "$scratch/conda/bin/weed"
mv "$scratch/weed" build/seaweedfs/bin/
