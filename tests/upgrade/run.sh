#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make upgrade-test`: upgrades a live cluster from the last release. Usage: run.sh BUILD [fixture]
# With `fixture` it writes the fixture of `make test` instead. $RELEASED names a ready binary of the release, with its
# coracle-shim beside it; otherwise that commit is built from git, below build/.
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
commit=50f4532
if [ -z "${RELEASED:-}" ]; then
  tree=$top/build/released-$commit
  if [ ! -d "$tree" ]; then
    rm -rf "$tree.part"
    git clone --quiet --no-checkout "$top" "$tree.part"
    git -C "$tree.part" checkout --quiet "$commit"
    mv "$tree.part" "$tree"
  fi
  cmake -S "$tree" -B "$tree/build/release" -G Ninja > "$tree.configure.log"
  ninja -C "$tree/build/release" coracle coracle-shim
  RELEASED=$tree/build/release/coracle
fi
RELEASED=$(realpath "$RELEASED")
export RELEASED
name=a-live-cluster-is-upgraded
[ "${2:-}" != fixture ] || name=the-release-writes-the-fixture
SUITE=upgrade SERVERS=1 AGENTS='' exec "$top/tests/cluster/run.sh" "$1" "$name"
