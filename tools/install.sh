#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# install.sh BUILD [RUNNER...]  `make install`: copies a build to $DESTDIR$PREFIX. RUNNER is the emulator for a cross build,
#                               whose binary has to print the man page and the completions.
# install.sh --uninstall        `make uninstall`: removes those files. Configuration and cluster data stay.
# The daemon reads /etc/coracle whatever the prefix is, and existing configuration is never overwritten.
set -euo pipefail
umask 022
prefix=${PREFIX:-/usr/local} destdir=${DESTDIR:-}
# The prefix is written into the service unit, where spaces, quotes, % and $ have a meaning.
if [[ ! $prefix =~ ^/[A-Za-z0-9/._+@-]*$ ]]; then
  echo "install: invalid PREFIX \"$prefix\": use an absolute path of letters, digits and /._+@-" >&2
  exit 2
fi
prefix=$(realpath -ms "$prefix") prefix=${prefix%/}
[ -z "$destdir" ] || destdir=$(realpath -ms "$destdir")
cd "$(dirname "$0")/.."
unit=lib/systemd/system/coracle.service pods_unit=lib/systemd/system/coracle-pods.service

# each_file FUNCTION: calls it with the mode, the path below the prefix, and a command that prints the contents.
each_file() {
  local file
  "$1" 755 bin/coracle cat "$build/coracle"
  "$1" 755 bin/coracle-shim cat "$build/coracle-shim"
  "$1" 755 bin/kubectl_complete-coracle cat tools/packaging/kubectl_complete-coracle
  "$1" 644 "$unit" sed "s|^ExecStart=/usr/|ExecStart=$prefix/|" "rootfs-overlay/usr/$unit"
  "$1" 644 "$pods_unit" sed "s|^ExecStop=/usr/|ExecStop=$prefix/|" "rootfs-overlay/usr/$pods_unit"
  for file in lib/systemd/network/05-coracle.network lib/NetworkManager/conf.d/50-coracle.conf share/coracle/network/{connman,dhcpcd}.conf; do
    "$1" 644 "$file" cat "rootfs-overlay/usr/$file"
  done
  "$1" 644 share/man/man1/coracle.1 coracle help --format man
  "$1" 644 share/man/man1/coracle-shim.1 cat tools/packaging/coracle-shim.1
  for file in kubectl-coracle kubectl_complete-coracle; do "$1" 644 "share/man/man1/$file.1" echo .so man1/coracle.1; done
  "$1" 644 share/bash-completion/completions/coracle coracle completion bash
  "$1" 644 share/fish/vendor_completions.d/coracle.fish coracle completion fish
  if [ "$prefix" = /usr ] && [ -e /etc/debian_version ]; then  # Debian's zsh does not search /usr/share/zsh/site-functions
    "$1" 644 share/zsh/vendor-completions/_coracle coracle completion zsh
  else
    "$1" 644 share/zsh/site-functions/_coracle coracle completion zsh
  fi
  "$1" 755 share/coracle/demo.sh cat tools/demo.sh
  "$1" 755 share/coracle/demo_image.sh cat tools/demo_image.sh
  "$1" 644 share/coracle/demo.yaml cat tools/demo.yaml
  "$1" 644 share/coracle/alerts.yaml cat tools/monitoring/alerts.yaml
  for file in tools/monitoring/*.yaml; do "$1" 644 "share/coracle/${file#tools/}" cat "$file"; done
  "$1" 644 share/doc/coracle/LICENSE cat LICENSE
}

coracle() { "${runner[@]}" "$build/coracle" "$@"; }

# The rename replaces the binary of a running daemon, which cannot be opened for writing.
install_file() {
  local path=$destdir$prefix/$2
  mkdir -p "${path%/*}"
  "${@:3}" > "$path.new" || { rm -f "$path.new"; echo "install: cannot write $path" >&2; exit 1; }
  chmod "$1" "$path.new"
  mv -f "$path.new" "$path"
  echo "installed $path"
}

install_configuration() {
  if [ -e "$destdir$2" ]; then
    echo "kept $destdir$2"
  else
    install -D -m 644 "$1" "$destdir$2"
    echo "installed $destdir$2"
  fi
}

remove_file() { rm -fv "$destdir$prefix/$2"; }

if [ "${1:?usage: install.sh BUILD [RUNNER...] | --uninstall}" = --uninstall ]; then
  build=
  each_file remove_file
  rm -fv "$destdir$prefix/bin/kubectl-coracle"
  for folder in "$destdir$prefix"/share/{coracle/monitoring,coracle/network,coracle,doc/coracle}; do
    [ ! -d "$folder" ] || rmdir --ignore-fail-on-non-empty "$folder"
  done
  echo "The configuration (/etc/coracle, /etc/default/coracle) and the cluster data (/var/lib/coracle) were not removed."
  exit 0
fi

build=$1 runner=("${@:2}")
each_file install_file
ln -sfn coracle "$destdir$prefix/bin/kubectl-coracle"
install_configuration rootfs-overlay/etc/coracle/config.yaml /etc/coracle/config.yaml
install_configuration tools/packaging/coracle.default /etc/default/coracle
if [ -z "$destdir" ]; then
  case $prefix in /usr | /usr/local) service=coracle ;; *) service=$prefix/$unit ;; esac  # systemd searches only those two
  echo
  echo "To join an existing cluster, first edit /etc/coracle/config.yaml and /etc/default/coracle. Start Coracle with:"
  [ "$service" = coracle ] || echo "  systemctl link $prefix/$pods_unit"
  echo "  systemctl daemon-reload && systemctl enable --now $service"
fi
