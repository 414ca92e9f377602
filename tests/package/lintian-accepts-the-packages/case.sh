# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# slow
# needs: lintian
shopt -s nullglob
lintian --allow-root --fail-on error,warning "$PACKAGE" "$TOP"/build/packages/*.deb
