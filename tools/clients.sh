#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Fetches conda-forge's kubectl 1.34 and Helm 4 into build/clients, if they are not there and micromamba is.
# Cases that need them say so and are skipped where they are missing.
set -eu
cd "$(dirname "$0")/.."
command -v micromamba > /dev/null || exit 0
mkdir -p build/clients
exec 9> build/clients.lock
flock 9
[ ! -x build/clients/helm ] || exit 0
new=$(mktemp -d "$PWD/build/clients/XXXXXX")
trap 'rm -rf "$new"' EXIT
timeout 180 micromamba create -y -p "$new/all" -c conda-forge kubernetes-client=1.34 kubernetes-helm=4.1 > build/clients.log 2>&1 9>&- || exit 0
mv "$new/all/bin/kubectl" build/clients/kubectl.1.34
mv "$new/all/bin/helm" build/clients/helm
