#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make upgrade-test`: upgrades a live cluster from the last release. Usage: run.sh BUILD [fixture]
# With `fixture` it writes the fixture of `make test` instead. $RELEASED names a ready binary of the release, with its
# coracle-shim beside it; otherwise that commit is built from git, below build/.
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
[ "$(id -u)" != 0 ] || RELEASED=$("$top/tools/released.sh")
export RELEASED
name=a-live-cluster-is-upgraded
[ "${2:-}" != fixture ] || name=the-release-writes-the-fixture
SUITE=upgrade SERVERS=1 AGENTS='' exec "$top/tests/cluster/run.sh" "$1" "$name"
