#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# npm_install.sh NAME PACKAGE@VERSION...: puts npm packages into build/NAME, unless those versions are there.
# The file build/NAME/complete then lists them. The exit status is 2 if the machine has no Node.js 26.
set -eu
cd "$(dirname "$0")/.."
folder=build/$1
shift
major=$(node --version 2> /dev/null | sed -n 's/^v\([0-9]*\)\..*/\1/p')
if [ "${major:-0}" -lt 26 ]; then
  echo "npm_install: Node.js 26 or later is needed for $*" >&2
  exit 2
fi
mkdir -p "$folder"
exec 9> "$folder/lock"
flock 9
[ "$(cat "$folder/complete" 2> /dev/null)" != "$*" ] || exit 0
rm -rf "$folder/complete" "$folder/node_modules"
timeout 600 npm install --prefix "$folder" --no-save --no-package-lock --no-audit --no-fund --ignore-scripts --loglevel error "$@" >&2 9>&-
echo "$*" > "$folder/complete"
