#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Unpacks the Debian packages that the image tests and benchmarks need below build/image-tools. Nothing is installed.
#
#   image_tools.sh        bin/: docker-registry, skopeo, umoci, buildah, tinyproxy, zstd, and Debian 13's skopeo as skopeo-chunked
#                         rootfs/: nginx and mosquitto with all that they depend on
#   image_tools.sh peers  bin/: also containerd, ctr and runc
#   image_tools.sh peers cni  also host/usr/lib/cni, for second interfaces and containerd's CRI service
#   image_tools.sh podman  podman/: a root directory with Debian 13's podman
#   image_tools.sh wireguard  bin/: also wg, tcpdump and iperf3; wireguard/: wireguard-go, apart so that a test can leave it out
set -euo pipefail
cd "$(dirname "$0")/.."
top=$PWD/build/image-tools
mkdir -p "$top/bin"
exec 9> "$top/lock"
flock 9

# unpack DIRECTORY STATUS PACKAGE...: the packages, and those of their dependencies that the dpkg status file lacks.
unpack() {
  local into=$1 status=$2 package
  shift 2
  local apt=(apt-get -q -o "Dir::State::status=$status" -o "Dir::Cache=$top/cache" -o "Dir::State::lists=$top/lists"
    -o Debug::NoLocking=1 -o APT::Sandbox::User=root)
  mkdir -p "$top/cache/archives/partial" "$top/lists/partial" "$into"
  # A third-party source that cannot be reached must not stop this: the install fails if Debian's are missing.
  [ -n "${updated:-}" ] || "${apt[@]}" update || true
  updated=1
  "${apt[@]}" install -y --download-only --reinstall --no-install-recommends "$@"
  for package in "$top"/cache/archives/*.deb; do
    dpkg-deb -x "$package" "$into"
    rm "$package"
  done
}

# wrap PROGRAM...: makes each runnable from bin/, with the libraries that were unpacked beside it.
wrap() {
  local program found libraries
  libraries=$(printf '%s:' "$top"/host/usr/lib/*-linux-gnu* "$top"/host/lib/*-linux-gnu*)
  for program in "$@"; do
    found=$(find "$top/host" -path "*bin/$program" -print -quit)
    printf '#!/bin/sh\nLD_LIBRARY_PATH=%q exec %q "$@"\n' "${libraries%:}" "${found:?$program was not unpacked}" > "$top/bin/$program"
    chmod +x "$top/bin/$program"
  done
}

obtain_tools() {
  unpack "$top/host" /var/lib/dpkg/status docker-registry skopeo umoci buildah tinyproxy-bin zstd
  wrap docker-registry skopeo umoci buildah tinyproxy zstd
  unpack "$top/rootfs/base" /dev/null base-files libc6 libssl3 busybox-static
  unpack "$top/rootfs/nginx" /dev/null nginx
  unpack "$top/rootfs/mosquitto" /dev/null mosquitto mosquitto-clients
}

# Debian 12's skopeo writes zstd:chunked layers without a tar-split.
obtain_chunked() {
  local libraries
  tools/debian_unpack.sh trixie "$(dpkg --print-architecture)" "$top/chunked" skopeo
  libraries=$(echo "$top"/chunked/usr/lib/*-linux-gnu*)
  printf '#!/bin/sh\nexec %q --library-path %q %q "$@"\n' "$libraries"/ld-linux* "$libraries" "$top/chunked/usr/bin/skopeo" \
    > "$top/bin/skopeo-chunked"
  chmod +x "$top/bin/skopeo-chunked"
}

obtain_podman() {
  tools/debian_unpack.sh trixie "$(dpkg --print-architecture)" "$top/podman" podman
  ln -sfn usr/lib64 "$top/podman/lib64"
  mkdir -p "$top"/podman/{dev,proc,sys,run,tmp,var/tmp,var/lib/containers}
  echo root:x:0:0::/tmp:/bin/false > "$top/podman/etc/passwd"
}

obtain_peers() {
  unpack "$top/host" /var/lib/dpkg/status containerd runc
  wrap containerd containerd-shim-runc-v2 ctr runc
}

obtain_cni() { unpack "$top/host" /var/lib/dpkg/status containernetworking-plugins; }

obtain_wireguard() {
  unpack "$top/host" /var/lib/dpkg/status wireguard-go wireguard-tools tcpdump iperf3
  wrap wg tcpdump iperf3
  mkdir -p "$top/wireguard"
  ln -sf ../host/usr/bin/wireguard-go "$top/wireguard"
}

for part in tools chunked "$@"; do
  [ ! -e "$top/$part.complete" ] || continue
  echo "image tools: obtaining $part"
  trap 'tail -n 20 "$top/log" >&8' EXIT
  exec 8>&2
  "obtain_$part" > "$top/log" 2>&1
  trap - EXIT
  touch "$top/$part.complete"
done
rm -rf "$top/cache" "$top/lists"
