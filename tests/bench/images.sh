#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Pulls beside Debian's containerd, from one docker-registry over TLS, each onto a fresh ext4 file system. Coracle's time is
# from the creation of a Pod until it is Running, with the image synced. containerd's is that of `ctr images pull` and `ctr run`,
# without a Pod sandbox or a sync. Usage: bench/images.sh BUILD; from bench/run.sh with RESULTS set.
# Updates of zstd:chunked layers are measured beside Debian 13's podman. ONLY_UPDATES=1 leaves out the rest.
set -euo pipefail
. "$(dirname "$0")/../../tests/lib/runner.sh"
use_build "$1"
if [ -z "${CORACLE_INSIDE:-}" ]; then
  ninja -C "$BUILD_DIR" coracle_bench > /dev/null
  "$TOP/tools/image_tools.sh" peers podman
  enter_world "$0" "$@"
fi
enter_world bench-images
. "$TOP/tests/bench/measure.sh"
. "$TOP/tests/images/registry.sh"
RESULTS=${RESULTS:-/dev/stdout}
REGISTRY=172.30.0.1:5000
PODMAN=$TOP/build/image-tools/podman

ratio() { awk -v a="$1" -v b="$2" 'BEGIN {printf "%.3f", a / b}'; }
field() { python3 -c 'import json, sys; print(json.load(sys.stdin)[sys.argv[1]])' "$1"; }
image() { "$CORACLE" image "$@" --data-dir "$WORK/data" --run-dir "$WORK/run"; }
load() { "$BUILD_DIR/coracle_bench" --kubeconfig "$KUBECONFIG" --server-pid "$SERVER_PID" --clients 1 "$@"; }

# large: 200 MB of real programs in five layers. files: 10,000 pieces of text of 2 kB. Both have BusyBox as the lowest layer.
build_images() {
  local stage=$WORK/stage layout=$WORK/layout part name
  mkdir -p "$stage"/{box/bin,parts,files}
  cp "$ROOTFS/base/bin/busybox" "$stage/box/bin/"
  for name in sh sleep; do ln -s busybox "$stage/box/bin/$name"; done
  umoci init --layout "$layout"
  umoci new --image "$layout:large"
  add_layer "$layout:large" "$stage/box"
  umoci config --image "$layout:large" --config.env PATH=/bin --config.cmd sleep --config.cmd 1000
  umoci tag --image "$layout:large" files
  { cat "$TOP"/build/image-tools/host/usr/bin/* || true; } | head -c 200000000 | split -b 40000000 - "$stage/parts/"
  for part in "$stage"/parts/*; do
    mkdir "$stage/part" && mv "$part" "$stage/part/"
    add_layer "$layout:large" "$stage/part"
    rm -r "$stage/part"
  done
  for part in $(seq 100); do
    mkdir "$stage/files/$part"
    seq "${part}000000" "${part}030000" | { head -c 200000; cat > /dev/null; } | split -b 2000 - "$stage/files/$part/"
  done
  add_layer "$layout:files" "$stage/files"
  for name in large files; do skopeo copy -q "oci:$layout:$name" "docker://$REGISTRY/$name:1"; done
  skopeo copy -q --dest-compress-format zstd "oci:$layout:large" "oci:$WORK/zstd:1"
  skopeo copy -q --preserve-digests "oci:$WORK/zstd:1" "docker://$REGISTRY/zstd:1"
  rm -r "$stage" "$layout" "$WORK/zstd"
}

fresh_disk() {
  own_disk "$WORK/data" 2048
  sync
}
drop_disk() {
  umount -l "$WORK/data"
  rm "$WORK/data.img"
}

# pull_with_coracle NAME: sets took, written and grown.
pull_with_coracle() {
  local resident before
  fresh_disk
  start_server
  k create namespace bench > /dev/null
  eventually 5 k -n bench get serviceaccount default
  sync
  before=$(sectors)
  resident=$(rss "$SERVER_PID")
  echo 5 > "/proc/$SERVER_PID/clear_refs"
  took=$(load --workload start-pods --operations 1 --image "$REGISTRY/$1:1" | field p50_ms)
  grown=$(mebibytes $(($(awk '/^VmHWM/ {print $2}' "/proc/$SERVER_PID/status") - resident)))
  sync
  written=$(($(sectors) - before))
  k -n bench delete pod --all --grace-period=1 > /dev/null
  stop_server
  drop_disk
}

pull_with_containerd() {
  local ctr=(ctr --address /run/containerd.sock) before begin daemon
  fresh_disk
  echo 'version = 2
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]' > "$WORK/containerd.toml"
  containerd --config "$WORK/containerd.toml" --root "$WORK/data" --address /run/containerd.sock > "$WORK/containerd.log" 2>&1 &
  daemon=$!
  eventually 10 test -S /run/containerd.sock
  "${ctr[@]}" version > /dev/null
  sync
  before=$(sectors)
  begin=$(now_ms)
  "${ctr[@]}" images pull "$REGISTRY/$1:1" > /dev/null
  "${ctr[@]}" run -d --cgroup "/$CGROUP_PARENT/peer" "$REGISTRY/$1:1" peer
  peer_took=$(($(now_ms) - begin))
  sync
  peer_written=$(($(sectors) - before))
  "${ctr[@]}" tasks delete -f peer > /dev/null 2>&1
  kill $daemon
  wait $daemon
  drop_disk
}

# p99 WORKLOAD [FLAGS...]: of 2,000 requests with a millisecond between them
p99() { load --operations 2000 --pause-ms 1 --workload "$@" | field p99_ms; }

# The image is pulled and removed again for as long as the requests take. Two things that a gateway does not have are kept
# from competing for the processors: the loop device is not used, and the registry gets only idle time.
api_during_pulls() {
  local read=(get --path /api/v1/namespaces/bench) read_at_rest write_at_rest puller
  start_server
  k create namespace bench > /dev/null
  chrt --all-tasks --idle --pid 0 "$(pgrep -x docker-registry)"
  sync
  read_at_rest=$(p99 "${read[@]}")
  write_at_rest=$(p99 create-configmaps --bytes 512)
  touch "$WORK/pulling"
  while [ -e "$WORK/pulling" ]; do image pull "$REGISTRY/$1:1" && image rm "$REGISTRY/$1:1"; done > /dev/null &
  puller=$!
  note "image.$1.read.ratio" "$(ratio "$(p99 "${read[@]}")" "$read_at_rest")" x
  note "image.$1.write.ratio" "$(ratio "$(p99 create-configmaps --bytes 512)" "$write_at_rest")" x
  note "image.$1.read.rest" "$read_at_rest" ms
  note "image.$1.write.rest" "$write_at_rest" ms
  rm "$WORK/pulling"
  wait $puller
  chrt --all-tasks --other --pid 0 "$(pgrep -x docker-registry)"
  stop_server
  rm -r "$WORK/data"
}

# podman runs itself again, so it needs its own libraries at their usual paths.
prepare_podman() {
  local name
  mount --bind "$PODMAN" "$PODMAN"
  for name in dev proc sys; do mount --rbind "/$name" "$PODMAN/$name"; done
  for name in run tmp dev/shm; do mount -t tmpfs tmpfs "$PODMAN/$name"; done
  echo '[storage]
driver = "overlay"
graphroot = "/var/lib/containers/storage"
runroot = "/var/lib/containers/run"
options.pull_options = {enable_partial_images = "true"}' > "$PODMAN/etc/containers/storage.conf"
}
podman_pull() {
  HOME=/tmp chroot "$PODMAN" podman --log-level error --cgroup-manager cgroupfs --events-backend none pull -q --tls-verify=false "$1"
}

# measure_update ROW COMMAND...: the bytes are those of IP packets in both directions.
measure_update() {
  local before begin
  before=$(uplink_bytes)
  begin=$(now_ms)
  "${@:2}" > /dev/null
  note "$1.time" $(($(now_ms) - begin)) ms
  note "$1.uplink" "$(ratio $(($(uplink_bytes) - before)) 1000000)" MB
}

# update NAME FILES FILE_BYTES LARGE_BYTES: 1 MB of a layer changes.
update() {
  local version resident name=$REGISTRY/update-$1
  umoci init --layout "$WORK/versions"
  umoci new --image "$WORK/versions:empty"
  for version in 1 2; do publish_version "$WORK/versions:empty" "$name:$version" $version "${@:2}" 1000000; done
  rm -r "$WORK/versions" "$WORK/version.tar"
  fresh_disk
  start_server
  measure_update "image.whole.$1" image pull "$name:1"
  resident=$(rss "$SERVER_PID")
  echo 5 > "/proc/$SERVER_PID/clear_refs"
  measure_update "image.update.$1" image pull "$name:2"
  note "image.update.$1.rss" "$(mebibytes $(($(awk '/^VmHWM/ {print $2}' "/proc/$SERVER_PID/status") - resident)))" MiB
  stop_server
  drop_disk
  fresh_disk
  mount --bind "$WORK/data" "$PODMAN/var/lib/containers"
  if podman_pull "$name:1" > /dev/null; then measure_update "podman.update.$1" podman_pull "$name:2"; fi
  umount -l "$PODMAN/var/lib/containers"
  drop_disk
}

updates() {
  local mtu
  mtu=$(ip -o link show lo | sed 's/.* mtu \([0-9]*\).*/\1/')
  prepare_podman
  ip link set lo mtu 1500 gso_max_segs 1  # Each packet's headers count, as on a real link.
  count_uplink "${REGISTRY#*:}"
  update large 0 0 199000000
  update files 15000 13333 0
  nft delete table inet uplink
  ip link set lo mtu "$mtu" gso_max_segs 65535
}

private_etc
make_ca public
cat "$PKI/public.crt" >> /etc/ssl/certs/ca-certificates.crt
make_certificate server public "IP:${REGISTRY%:*}"
start_registry registry "$REGISTRY" "tls: {certificate: $PKI/server.crt, key: $PKI/server.key}"
updates
[ -z "${ONLY_UPDATES:-}" ] || exit 0
build_images
for name in large files; do
  pull_with_containerd $name
  pull_with_coracle $name
  note "containerd.$name.time" "$peer_took" ms
  note "image.$name.time" "$took" ms
  note "image.$name.time.ratio" "$(ratio "$took" "$peer_took")" x
  note "image.$name.written.ratio" "$(ratio "$written" "$peer_written")" x
  note "image.$name.rss" "$grown" MiB
  api_during_pulls $name
done
pull_with_coracle zstd
note image.zstd.rss "$grown" MiB
rm -r "$WORK/registry"
