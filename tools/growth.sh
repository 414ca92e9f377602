#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The suites of tests/growth: builds the daemon that counts its work, and runs the test. Usage: growth.sh BUILD [OPTIONS of main.py]
# It continues from the results in $STATE. BLOCKS=1 also counts basic blocks, which needs a build of its own.
set -euo pipefail
cd "$(dirname "$0")/.."
build=$1
if [ -n "${BLOCKS:-}" ]; then
  build=build/blocks
  cmake -S . -B $build -G Ninja -DCORACLE_COUNT_BLOCKS=ON > /dev/null
fi
ninja -C "$build" coracle_growth_build
exec tests/growth/run.sh "$build" --results "$STATE/results.jsonl" --only "${ONLY:-}" ${SEED:+--seed "$SEED"} ${SAMPLE:+--sample "$SAMPLE"} "${@:2}"
