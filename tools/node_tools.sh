#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Fetches the linter, the type checker and the browser driver for the status page into build/node-tools, unless they are there.
set -eu
cd "$(dirname "$0")/.."
packages="eslint@8.57.1 typescript@5.6.3 playwright-core@1.56.1"
mkdir -p build/node-tools
exec 9> build/node-tools/lock
flock 9
[ "$(cat build/node-tools/packages 2> /dev/null)" != "$packages" ] || exit 0
command -v npm > /dev/null || tools/deps.sh --only nodejs npm
# shellcheck disable=SC2086
npm install --prefix build/node-tools --no-save --no-package-lock --no-audit --no-fund --ignore-scripts --loglevel error $packages >&2
echo "$packages" > build/node-tools/packages
