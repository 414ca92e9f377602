#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# run.sh [CASE...]: `make suite NAME=musl`. Builds Coracle for musl, and runs these kubectl cases with it, or else some that use each
# thread and library of the daemon.
set -euo pipefail
. "$(dirname "$0")/../lib/runner.sh"
cd "$TOP"
cases=(a-container-sees-what-its-spec-promises a-daemon-killed-leaves-pods-untouched a-backup-is-taken-and-restored
  commands-run-in-containers cronjobs-fire-by-the-clock huge-numbers-stay-huge images-come-from-archives-and-go-when-unused
  names-lead-to-services-and-pods resumed-sessions-keep-their-identity rules-of-definitions-hold
  webhooks-have-many-kinds-of-certificates)
[ $# = 0 ] || cases=("$@")

[ -n "${ZIG:-}" ] || [ -x build/zig/bin/zig ] || command -v micromamba > /dev/null ||
  skip_suite musl "needs zig (install micromamba, or set ZIG)" ${#cases[@]}
tools/musl.sh
readelf --program-headers build/musl/coracle | grep -q 'interpreter: .*/ld-musl-' || { echo "build/musl/coracle does not load musl" >&2; exit 1; }
EXPECT_TLS13=1 WORK_NAME=musl exec tests/kubectl/run.sh build/musl "${cases[@]}"
