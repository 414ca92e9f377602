#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# cross.sh ARCH [TARGET...]      builds for boards in build/ARCH, with Debian's compiler and libraries for them; ARCH is
#                                armhf (32 bits), arm64 or amd64
# cross.sh ARCH --test           builds the unit tests, of one module with ROOM=x, and runs them in Debian's emulator
# cross.sh ARCH --test --sample  the same for what unit_sample.sh selects
# cross.sh ARCH --run PROGRAM... runs a program of that architecture in the emulator
# The libraries are Debian 12's, but see mbedtls.sh. ARCH-trixie takes Debian 13's instead, with a time_t of 64 bits on armhf.
# They are unpacked below build/: of another architecture nothing is installed on this machine.
set -euo pipefail
cd "$(dirname "$0")/.."
name=${1:-}
build=$PWD/build/$name arch=${name%-trixie} suite=bookworm
[ "$arch" = "$name" ] || suite=trixie
case $arch in
  armhf) triplet=arm-linux-gnueabihf processor=armhf emulator=qemu-arm-static ;;
  arm64)
    triplet=aarch64-linux-gnu processor=arm64 emulator=qemu-aarch64-static
    export QEMU_CPU=cortex-a53  # as on the boards; with the emulator's default, tests that use TLS take many times as long
    ;;
  amd64) triplet=x86_64-linux-gnu processor=x86_64 emulator=qemu-x86_64-static ;;
  *) echo "cross: unknown architecture '$name'; use armhf, arm64 or amd64" >&2; exit 1 ;;
esac
shift
sysroot=$build.sysroot gtest=$PWD/build/debian/gtest-$arch
export PKG_CONFIG_SYSROOT_DIR=$sysroot PKG_CONFIG_LIBDIR=$sysroot/usr/lib/$triplet/pkgconfig:$sysroot/usr/share/pkgconfig
packages=(libc6-dev libstdc++-12-dev libuv1-dev libmbedtls-dev libyaml-dev libsqlite3-dev libmnl-dev libnftnl-dev
  libnghttp2-dev zlib1g-dev libzstd-dev)

install_package() {  # install_package PROGRAM PACKAGE, unless the program is there
  command -v "$1" > /dev/null || { apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$2"; }
}

prepare() {
  install_package $triplet-g++ "g++-${triplet/_/-}"
  tools/debian_unpack.sh $suite "$arch" "$sysroot" "${packages[@]}"
  # Debian 13's archive of GoogleTest needs a newer C++ runtime than the compiler has.
  [ "${TESTS:-}" != ON ] || tools/debian_unpack.sh bookworm "$arch" "$gtest" 'libgtest-dev!' 'libgmock-dev!'
  local launcher="" link_flags="" mbedtls=""
  [ $suite = trixie ] || mbedtls=$(MBEDTLS=${MBEDTLS:-static} tools/mbedtls.sh "$arch")
  command -v ccache > /dev/null && launcher=ccache
  # The compiler links its own, older C library, which lacks some symbols that Debian 13's libraries find at run time.
  [ $suite = bookworm ] || link_flags=-Wl,--allow-shlib-undefined
  cmake -S . -B "$build" -G Ninja -DCORACLE_TESTS="${TESTS:-OFF}" -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=$processor \
    -DCMAKE_C_COMPILER=$triplet-gcc -DCMAKE_CXX_COMPILER=$triplet-g++ -DCMAKE_{C,CXX}_COMPILER_LAUNCHER=$launcher \
    -DCMAKE_SYSROOT="$sysroot" -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER -DCMAKE_FIND_ROOT_PATH_MODE_LIBRARY=ONLY \
    -DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY -DCMAKE_FIND_ROOT_PATH_MODE_PACKAGE=ONLY -DCMAKE_EXE_LINKER_FLAGS=$link_flags \
    -DCORACLE_MBEDTLS_PREFIX="$mbedtls" -DGTest_DIR="$gtest/usr/lib/$triplet/cmake/GTest"
}

# A library that is linked statically by accident misses the device's security updates. glibc's libdl.a and the like are empty.
refuse_static_libraries() {
  local static
  static=$(grep -E "^(pkgcfg_lib_|MBED)[^=]*=.*\.a$" "$build/CMakeCache.txt" | cut -d= -f2 | grep -vE "/lib(dl|pthread|rt)\.a$") || return 0
  echo "cross: CMake found only the static form of ${static//$'\n'/, }; remove $build and $sysroot, and build again" >&2
  exit 1
}

run_tests() {
  install_package $emulator qemu-user-static > "$build.log"
  local module targets=() runner=tools/unit.sh
  for module in tests/unit/${ROOM:-*}; do targets+=("${module##*/}_test"); done
  if [ "$1" = --sample ]; then runner=tools/unit_sample.sh; else ninja -C "$build" "${targets[@]}"; fi
  # The emulator knows neither seccomp nor netfilter's netlink, and what crun starts would have to run without it.
  export NOT_EMULATED='SandboxTest.*:CommandTest.*:TreeWithoutOpenat2.*:LinkWatchTest.*:Of/PacketFilterTest.*:Of/LoopbackTest.*'
  NOT_EMULATED+=':Of/TwoNodesTest.*:Of/ConntrackTest.*:Of/ForwardingTest.*'
  NOT_EMULATED+=':KernelCheck.FindsWhatThisMachineNeeds:KernelCheck.NamesTheSymbolOfAnUnknownExpression'
  exec $runner "$build" $emulator -L "$sysroot"
}

mkdir -p build
if [ "${1:-}" = --run ]; then
  install_package $emulator qemu-user-static > "$build.log"
  exec $emulator -L "$sysroot" "${@:2}"
fi
[ "${1:-}" != --test ] || TESTS=ON
# Not `prepare || ...`: bash would ignore `set -e` in it.
(trap '[ $? = 0 ] || tail -n 20 "$build.log" >&3' EXIT; prepare) 3>&2 > "$build.log" 2>&1
refuse_static_libraries
if [ "${1:-}" = --test ]; then run_tests "${2:-}"; fi
exec ninja -C "$build" "$@"
