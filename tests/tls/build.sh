#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Builds server.go as build/go/tls-server, with Debian 12's Go, which is unpacked below build.
set -euo pipefail
cd "$(dirname "$0")/../.."
tools/debian_unpack.sh bookworm "$(dpkg --print-architecture)" build/go/root 'golang-1.19-go!' 'golang-1.19-src!'
export GOROOT=$PWD/build/go/root/usr/lib/go-1.19 GOCACHE=$PWD/build/go/cache GO111MODULE=off GOFLAGS=''
[ build/go/tls-server -nt tests/tls/server.go ] || "$GOROOT/bin/go" build -o build/go/tls-server tests/tls/server.go
