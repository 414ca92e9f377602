#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Fetches the linter, the type checker and the browser driver for the status page into build/node-tools, unless they are there.
exec "$(dirname "$0")/npm_install.sh" node-tools eslint@10.17.0 @eslint/js@10.0.1 globals@17.16.0 typescript@7.1.2 playwright-core@1.66.1
