#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# peers.sh [VERSION]
# Prints a directory with the upstream programs that Coracle is compared with: kube-apiserver, kube-scheduler,
# kube-controller-manager, kubelet, kube-proxy and etcd.
# That is $UPSTREAM_BIN if it is set. Otherwise the first call installs them below build/peers: Kubernetes from conda-forge with
# micromamba, in its newest version or in VERSION (such as 1.34), and the newer of conda-forge's etcd and Debian 13's.
# Remove build/peers to get newer ones.
set -euo pipefail
top=$(cd "$(dirname "$0")/.." && pwd)
programs=(kube-apiserver kube-scheduler kube-controller-manager kubelet kube-proxy etcd)
prefix=$top/build/peers/${1:-newest}

fail() { echo "peers: $*" >&2; exit 1; }
etcd_version() { "$1" --version 2> /dev/null | sed -n 's/^etcd Version: //p'; }

# kube-apiserver answers consistent reads from its cache only with etcd 3.4.31, 3.5.13 or later.
prefer_debian_etcd() {
  local own=$prefix/bin/etcd other=$top/build/peers/debian/usr/bin/etcd version
  "$top/tools/debian_unpack.sh" trixie "$(dpkg --print-architecture)" "$top/build/peers/debian" 'etcd-server!' || return 0
  version=$(etcd_version "$other") || return 0
  if printf '%s\n' "$(etcd_version "$own")" "$version" | sort -C -V; then ln -sfr "$other" "$own"; fi
}

if [ -n "${UPSTREAM_BIN:-}" ]; then
  for program in "${programs[@]}"; do
    [ -x "$UPSTREAM_BIN/$program" ] || fail "UPSTREAM_BIN is $UPSTREAM_BIN, which has no $program"
  done
  realpath "$UPSTREAM_BIN"
  exit
fi

mkdir -p "$top/build/peers"
exec 9> "$top/build/peers/lock"
flock 9
if [ ! -e "$prefix/complete" ]; then
  command -v micromamba > /dev/null || fail "install micromamba, or set UPSTREAM_BIN to a directory with ${programs[*]}"
  echo "peers: installing Kubernetes and etcd into $prefix" >&2
  rm -rf "$prefix"
  timeout 900 micromamba create -y -p "$prefix" -c conda-forge "kubernetes-server${1:+=$1}" "kubernetes-node${1:+=$1}" etcd \
    > "$prefix.log" 2>&1 || fail "micromamba failed; see $prefix.log"
  prefer_debian_etcd >> "$prefix.log" 2>&1
  touch "$prefix/complete"
fi
echo "$prefix/bin"
