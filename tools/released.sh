#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Prints the path of a release's binary. $RELEASED names a ready one, with its coracle-shim beside it; otherwise
# the commit $RELEASE is built from git, below build/. QUICK_BUILD=1 compiles faster, without optimization.
# With --source it only checks the commit out, and prints that directory.
set -euo pipefail
top=$(cd "$(dirname "$0")/.." && pwd)
commit=${RELEASE:-22a0b3ce}
[ -z "${RELEASED:-}" ] || [ "${1:-}" = --source ] || exec realpath "$RELEASED"
tree=$top/build/released-$commit
if [ ! -d "$tree" ]; then
  rm -rf "$tree.part"
  git clone --quiet --no-checkout "$top" "$tree.part"
  git -C "$tree.part" checkout --quiet "$commit"
  mv "$tree.part" "$tree"
fi
[ "${1:-}" != --source ] || exec echo "$tree"
! grep -qi cjson "$tree/CMakeLists.txt" || "$top/tools/deps.sh" --only libcjson-dev >&2  # Release 0.1.0 needs it.
build=$tree/build/release options=(-DCMAKE_C_COMPILER=gcc-12 -DCMAKE_CXX_COMPILER=g++-12)  # Their warnings are errors with later ones.
[ -z "${QUICK_BUILD:-}" ] || build=$tree/build/quick options=(-DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_COMPILER=clang++-14 -DCMAKE_CXX_FLAGS=-w)
cmake -S "$tree" -B "$build" -G Ninja "${options[@]}" > "$tree.configure.log"
nice ninja -C "$build" coracle coracle-shim >&2
echo "$build/coracle"
