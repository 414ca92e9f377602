#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Builds the program in this directory with Debian 13's Go and client-go, which are unpacked below build, and prints its path.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(realpath -m "$here/../../build/client-go")
"$here/../../tools/debian_unpack.sh" trixie "$(dpkg --print-architecture)" "$work/root" golang-1.24-go golang-k8s-client-go-dev >&2
export GOROOT=$work/root/usr/lib/go-1.24 GOPATH=$work/root/usr/share/gocode GOCACHE=$work/cache
export GO111MODULE=off GOTOOLCHAIN=local GOFLAGS='' CGO_ENABLED=0 GOGC=800
# Without optimization it builds in half the time. `build.sh optimized` is for measurements.
flags='-N -l -dwarf=false' program=$work/client
[ "${1:-}" != optimized ] || flags=-dwarf=false program+=-optimized
# The benchmark is one more command of the program, and Go takes a package from a single directory.
echo "{\"Replace\": {\"$here/bench.go\": \"$here/../bench/list_with_client_go.go\"}}" > "$work/overlay.json"
cd "$here"
flock "$work/lock" "$GOROOT/bin/go" build -overlay "$work/overlay.json" -gcflags="all=$flags" -ldflags='-s -w' -o "$program" . >&2
echo "$program"
