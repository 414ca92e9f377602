#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Puts conda-forge's Traefik into build/traefik/bin for the tests, since Debian has none. Nothing is installed.
set -euo pipefail
cd "$(dirname "$0")/.."
[ ! -x build/traefik/bin/traefik ] || exit 0
mkdir -p build/traefik/bin
scratch=$(mktemp -d "$PWD/build/traefik/new.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
timeout 600 micromamba create -y -p "$scratch/conda" -c conda-forge traefik=3 > build/traefik/fetch.log 2>&1
strip -o "$scratch/traefik" "$scratch/conda/bin/traefik"
mv "$scratch/traefik" build/traefik/bin/
