#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Puts the npm package oidc-provider, an OpenID Connect provider, into build/oidc-provider for the tests. Nothing is installed.
set -euo pipefail
cd "$(dirname "$0")/.."
[ ! -e build/oidc-provider/complete ] || exit 0
mkdir -p build/oidc-provider
timeout 600 npm install --prefix build/oidc-provider --no-save --no-package-lock --no-audit --no-fund --ignore-scripts \
  oidc-provider@8.8.1 > build/oidc-provider/fetch.log 2>&1
touch build/oidc-provider/complete
