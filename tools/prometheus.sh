#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Unpacks Debian 13's prometheus and promtool into build/prometheus for the tests; Debian 12's has no Kubernetes discovery.
# Nothing is installed.
set -euo pipefail
cd "$(dirname "$0")/.."
tools/debian_unpack.sh trixie "$(dpkg --print-architecture)" build/prometheus 'prometheus!' 'promtool!'
