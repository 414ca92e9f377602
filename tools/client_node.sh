#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Prints the folder of Kubernetes' JavaScript client (npm: @kubernetes/client-node) below build/npm and fetches it first if
# it is missing. Prints nothing where there is no node 18 or nothing can be fetched: the cases that need it are skipped.
set -eu
cd "$(dirname "$0")/.."
folder=$PWD/build/npm/node_modules/@kubernetes/client-node
major=$(node --version 2> /dev/null | sed -n 's/^v\([0-9]*\)\..*/\1/p')
[ "${major:-0}" -ge 18 ] || exit 0
mkdir -p build/npm
exec 9> build/npm.lock
flock 9
if [ ! -e "$folder/.complete" ]; then
  timeout 600 npm install --prefix build/npm --no-save --no-package-lock --no-audit --no-fund @kubernetes/client-node@1.4.0 \
    > build/npm.log 2>&1 9>&- || exit 0
  touch "$folder/.complete"
fi
echo "$folder"
