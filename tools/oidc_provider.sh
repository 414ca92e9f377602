#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Puts the npm package oidc-provider, an OpenID Connect provider, into build/oidc-provider for the tests. Nothing is installed.
exec "$(dirname "$0")/npm_install.sh" oidc-provider oidc-provider@9.17.0
