#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Puts conda-forge's cosign into build/cosign/bin for the tests, since Debian 12 has none. Nothing is installed.
set -euo pipefail
cd "$(dirname "$0")/.."
[ ! -x build/cosign/bin/cosign ] || exit 0
mkdir -p build/cosign/bin
scratch=$(mktemp -d "$PWD/build/cosign/new.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
timeout 600 micromamba create -y -p "$scratch/conda" -c conda-forge cosign=3 > build/cosign/fetch.log 2>&1
cp "$scratch/conda/bin/cosign" "$scratch"
mv "$scratch/cosign" build/cosign/bin/
