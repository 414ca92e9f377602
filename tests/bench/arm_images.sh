#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# arm_images.sh BUILD [current|released]...: builds what bench/arm.py needs in build/bench-arm: the counter, and a board image each
# with `cross.sh armhf` of this tree and of release eb61e35f. BENCH_NO_BUILD=1 takes those programs as they are.
set -euo pipefail
host_build=$(realpath "$1")
cd "$(dirname "$0")/../.."
out=$PWD/build/bench-arm userland=build/debian/userland-armhf builds=${*:2}
declare -A trees=([current]=$PWD [released]=$(RELEASE=eb61e35f tools/released.sh --source))

make_pod_image() {
  mkdir -p "$out/pod"
  arm-linux-gnueabihf-gcc -nostdlib -static -Wl,-Ttext=0x70000000,--build-id=none tests/bench/arm/arm_pod.S -o "$out/pod/wait"
  BUSYBOX=$userland/usr/bin/busybox ARCHITECTURE=arm IMAGE_FILES=$out/pod tools/demo_image.sh "$out/pod.tar" coracle.local/wait:1
}

# One gzip layer of programs and small files.
make_layer_archive() (
  mkdir -p "$out/layer"
  tar -C $userland --sort=name -cf "$out/layer/layer.tar" usr/bin usr/share/zoneinfo/Europe
  cd "$out/layer"
  printf '{"architecture":"arm","os":"linux","rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
    "$(sha256sum layer.tar | cut -d' ' -f1)" > config.json
  echo '[{"Config":"config.json","RepoTags":["coracle.local/layer:1"],"Layers":["layer.tar.gz"]}]' > manifest.json
  gzip -nkf layer.tar
  tar -cf "$out/overlay/root/layer.tar" manifest.json config.json layer.tar.gz
)

# arm.py starts the daemon when the rest of the boot is over.
make_overlay() {
  install -D rootfs-overlay/etc/init.d/S60coracle "$out/overlay/root/S60coracle"
  install -D /dev/stdin "$out/overlay/etc/init.d/S60coracle" << 'END'
#!/bin/sh
[ "$1" = start ] || exec /root/S60coracle "$1"
END
  install -D -m 644 /dev/stdin "$out/overlay/etc/default/coracle" <<< CORACLE_MAX_PODS=30
  make_layer_archive
}

mkdir -p "$out"
tools/boot/deps.sh qemu-system-arm
[ "$out/counter.so" -nt tests/bench/arm/arm_counter.cc ] ||
  g++ -std=c++23 -O2 -Wall -Wextra -shared -fPIC tests/bench/arm/arm_counter.cc -o "$out/counter.so"
for name in ${builds:-current released}; do
  export PROGRAMS=${trees[$name]}/build/armhf
  [ -n "${BENCH_NO_BUILD:-}" ] || "${trees[$name]}/tools/cross.sh" armhf coracle coracle-shim
  PARTS=only tools/boot/build.sh "$host_build" qemu-armv7
  make_pod_image
  make_overlay
  PARTS=ready IMAGES=$out/pod.tar OVERLAY=$out/overlay OUTPUT=$out/$name tools/boot/build.sh "$host_build" qemu-armv7
  cp "$PROGRAMS/coracle" "$out/$name"  # for its symbols
done
