#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Prints the path of a release's binary. $RELEASED names a ready one, with its coracle-shim beside it; otherwise
# the commit $RELEASE is built from git, below build/.
set -euo pipefail
top=$(cd "$(dirname "$0")/.." && pwd)
commit=${RELEASE:-50f4532}
[ -z "${RELEASED:-}" ] || exec realpath "$RELEASED"
tree=$top/build/released-$commit
if [ ! -d "$tree" ]; then
  rm -rf "$tree.part"
  git clone --quiet --no-checkout "$top" "$tree.part"
  git -C "$tree.part" checkout --quiet "$commit"
  mv "$tree.part" "$tree"
fi
"$top/tools/deps.sh" --only libcjson-dev >&2  # which only the releases need
cmake -S "$tree" -B "$tree/build/release" -G Ninja > "$tree.configure.log"
ninja -C "$tree/build/release" coracle coracle-shim >&2
echo "$tree/build/release/coracle"
