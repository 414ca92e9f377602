#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Installs the Debian packages that building, running and testing need; does nothing when all are there. Fetches a
# current kubectl if the machine has none. With --tests it also fetches the other clients and servers of the end-to-end tests.
# With --only PACKAGE... it installs just those.
set -eu
cd "$(dirname "$0")/.."
packages="g++ cmake ninja-build pkg-config libuv1-dev libmbedtls-dev libyaml-dev libsqlite3-dev
libmnl-dev libnftnl-dev libnghttp2-dev zlib1g-dev libzstd-dev libgtest-dev python3 curl ca-certificates dpkg-dev"
# Without root nothing can be installed, and `make run` starts no Pods: what builds the program is enough.
if [ "$(id -u)" = 0 ] || [ "${1:-}" = --tests ]; then
  packages="$packages lld-16 crun busybox-static iproute2 nftables procps strace openssl tzdata bsdutils e2fsprogs fakeroot squashfs-tools
clang-14 clang-format-14 clang-tidy-14 clang-tidy-22 libclang-rt-14-dev libclang-rt-22-dev libssl-dev shellcheck flake8 mypy git init-system-helpers xz-utils"
fi
if [ "${1:-}" = --tests ]; then
  packages="$packages python3-grpcio python3-protobuf python3-yaml zsh fish mandoc groff-base musl-tools"
fi
[ "${1:-}" != --only ] || packages=$(shift; echo "$*")
missing=""
for package in $packages; do
  state=$(dpkg-query -W -f='${db:Status-Abbrev}' "$package" 2>/dev/null || true)
  case "$state" in ii*) ;; *) missing="$missing $package" ;; esac
done

install_missing() {
  if ! command -v apt-get >/dev/null 2>&1; then
    echo "deps: this is not Debian; please install:$missing" >&2
    exit 1
  fi
  if [ "$(id -u)" != 0 ]; then
    echo "deps: packages are missing; as root, run: apt-get install$missing" >&2
    exit 1
  fi
  echo "deps: installing$missing"
  mkdir -p build
  export DEBIAN_FRONTEND=noninteractive
  # shellcheck disable=SC2086
  { apt-get update -q && apt-get install -q -y --no-install-recommends $missing; } > build/deps.log 2>&1 || {
    tail -n 20 build/deps.log >&2
    echo "deps: apt-get failed; see build/deps.log" >&2
    exit 1
  }
}
[ -z "$missing" ] || install_missing
[ "${1:-}" != --only ] || exit 0

[ "${1:-}" = --tests ] || exec tools/clients.sh kubectl
tools/clients.sh
tools/client_node.sh > /dev/null
tools/node_tools.sh || [ $? = 2 ]  # Without Node.js 26, what needs it is skipped.
[ "$(id -u)" != 0 ] || tools/image_tools.sh peers cni wireguard
