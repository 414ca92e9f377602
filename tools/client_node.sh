#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Prints the folder of Kubernetes' JavaScript client (npm: @kubernetes/client-node) below build/npm and fetches it first if
# it is missing. Prints nothing where it cannot be had: the cases that need it are skipped.
set -eu
cd "$(dirname "$0")/.."
tools/npm_install.sh npm @kubernetes/client-node@2.0.3 || exit 0
echo "$PWD/build/npm/node_modules/@kubernetes/client-node"
