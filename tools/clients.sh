#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# clients.sh [kubectl]: fetches the clients that this machine lacks, or only kubectl, into build/clients. Nothing is installed.
# build/bin/kubectl then leads to the newest kubectl. A client that cannot be had is reported, and its cases are skipped.
#
# kubectl comes from Debian 13, since Debian 12 has only 1.20. Debian does not package Helm: that comes from conda-forge,
# with a newer kubectl, if micromamba is there. Debian 12's own kubectl is fetched too, since its users have that one.
set -euo pipefail
cd "$(dirname "$0")/.."
kubectl_suite=trixie
oldest_minor=32  # the first that can resize a Pod
clients=$PWD/build/clients
mkdir -p "$clients" build/bin
exec 9> build/clients.lock
flock 9
scratch=$(mktemp -d "$clients/new.XXXXXX")
trap 'rm -rf "$scratch"' EXIT

# The mirrors from which apt takes this machine's own release.
debian_mirrors() {
  local release
  release=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
  # shellcheck disable=SC2016
  apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)' |
    awk -v release="$release" '($1 == release || $1 ~ /^(old)*stable$/) && !seen[$2]++ {print $2}'
}

# apt checks the suite's signature against Debian's keys and the package against the signed index. It works in a folder of
# its own and runs none of the machine's hooks, so the machine's lists stay as they are.
download_from() {  # download_from MIRROR SUITE PACKAGE
  mkdir -p "$scratch"/{lists,cache/archives}/partial
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $1 $2 main" > "$scratch/sources.list"
  printf '#clear %s;\n' APT::Update::{Pre-Invoke,Post-Invoke,Post-Invoke-Success} > "$scratch/apt.conf"
  local apt=(apt-get -q -c "$scratch/apt.conf" -o "Dir::Etc::sourcelist=$scratch/sources.list" -o Dir::Etc::sourceparts=-
    -o "Dir::State::lists=$scratch/lists" -o Dir::State::status=/dev/null -o "Dir::Cache=$scratch/cache"
    -o APT::Default-Release= -o Acquire::Languages=none -o "APT::Sandbox::User=$(id -un)")
  "${apt[@]}" update --error-on=any && (cd "$scratch" && "${apt[@]}" download "$3")
}

kubectl_from() {  # kubectl_from MIRROR
  local minor
  download_from "$1" $kubectl_suite kubectl &&
    dpkg-deb -x "$scratch"/kubectl_*.deb "$scratch/unpacked" &&
    minor=$(KUBECTL=$scratch/unpacked/usr/bin/kubectl tools/kubectl.sh --minor) &&
    [ "$minor" -ge $oldest_minor ] &&
    mv "$scratch/unpacked/usr/bin/kubectl" "$clients/kubectl.1.$minor"
}

fetch_kubectl() {
  local mirror
  for mirror in $(debian_mirrors); do kubectl_from "$mirror" && return; done
  return 1
}

fetch_old_kubectl() {
  local mirror
  if ! (cd "$scratch" && apt-get -q -o "APT::Sandbox::User=$(id -un)" download kubernetes-client/bookworm); then
    for mirror in $(debian_mirrors); do download_from "$mirror" bookworm kubernetes-client && break; done
  fi
  dpkg-deb -x "$scratch"/kubernetes-client_*.deb "$scratch/old" && mv "$scratch/old/usr/bin/kubectl" "$clients/kubectl-1.20"
}

fetch_helm() {
  timeout 600 micromamba create -y -p "$scratch/conda" -c conda-forge kubernetes-client=1.34 kubernetes-helm=4.1 &&
    mv "$scratch/conda/bin/kubectl" "$clients/kubectl.1.34" &&
    mv "$scratch/conda/bin/helm" "$clients/helm"
}

fetch() {  # fetch CLIENT
  echo "clients: fetching $1"
  "fetch_$1" > "build/clients-$1.log" 2>&1 9>&- || echo "clients: cannot fetch $1; see build/clients-$1.log" >&2
}

if [ "${1:-}" != kubectl ] && [ ! -x "$clients/helm" ] && command -v micromamba > /dev/null; then fetch helm; fi
if [ "${1:-}" != kubectl ] && [ ! -x "$clients/kubectl-1.20" ]; then fetch old_kubectl; fi
if [ "$(KUBECTL='' tools/kubectl.sh --minor 2> /dev/null || echo 0)" -lt $oldest_minor ]; then fetch kubectl; fi
if newest=$(KUBECTL='' tools/kubectl.sh 2> /dev/null | tail -n 1); then ln -sfn "${newest/#"$PWD"\/build/..}" build/bin/kubectl; fi
