#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# cross.sh ARCH [TARGET...]      builds for boards in build/ARCH, with Debian's compiler and libraries for them; ARCH is
#                                armhf (32 bits) or arm64
# cross.sh ARCH --test           builds the unit tests, of one room with ROOM=x, and runs them in Debian's emulator
# cross.sh ARCH --check          only reads the sources as that compiler does: finds numbers that 32 bits may not hold
# cross.sh ARCH --run PROGRAM... runs a program of that architecture in the emulator
# The libraries are unpacked below build/: of another architecture nothing is installed on this machine.
set -euo pipefail
cd "$(dirname "$0")/.."
arch=${1:-} build=$PWD/build/${1:-}
case $arch in
  armhf) triplet=arm-linux-gnueabihf emulator=qemu-arm-static ;;
  arm64) triplet=aarch64-linux-gnu emulator=qemu-aarch64-static ;;
  *) echo "cross: knows armhf and arm64" >&2; exit 1 ;;
esac
shift
sysroot=$build.sysroot
export PKG_CONFIG_SYSROOT_DIR=$sysroot PKG_CONFIG_LIBDIR=$sysroot/usr/lib/$triplet/pkgconfig:$sysroot/usr/share/pkgconfig
packages="libc6-dev libstdc++-12-dev libuv1-dev libmbedtls-dev libcjson-dev libyaml-dev libsqlite3-dev libmnl-dev libnftnl-dev
libnghttp2-dev zlib1g-dev libzstd-dev libgtest-dev"

unpack_libraries() {  # by an apt of its own: the machine's would want lists of two architectures from then on
  local apt=$build.apt
  rm -rf "$apt" "$sysroot"
  mkdir -p "$apt"/{state/lists,cache/archives}/partial "$sysroot"
  touch "$apt/state/status"
  cat > "$apt/apt.conf" << END
APT { Architecture "$arch"; Architectures { "$arch"; }; Install-Recommends "false"; Sandbox::User "root"; }
Dir { State "$apt/state"; State::status "$apt/state/status"; Cache "$apt/cache"; }
END
  export APT_CONFIG=$apt/apt.conf
  apt-get update -q
  apt-get install -q -y --download-only $packages
  mkdir "$sysroot/DEBIAN"
  for package in "$apt"/cache/archives/*.deb; do
    dpkg-deb -x "$package" "$sysroot"
    for list in symbols shlibs; do  # dpkg-shlibdeps derives a package's dependencies from these
      dpkg-deb --info "$package" $list >> "$sysroot/DEBIAN/$list" 2> /dev/null || true
    done
  done
  # An absolute link points out of the sysroot, and the linker would silently take the static library instead.
  find "$sysroot" -type l -lname '/*' | while read -r link; do ln -sfnr "$sysroot$(readlink "$link")" "$link"; done
  unset APT_CONFIG
  rm -rf "$apt"
  touch "$sysroot/DEBIAN/complete"
}

install_package() {  # install_package PROGRAM PACKAGE, unless the program is there
  command -v "$1" > /dev/null || { apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$2"; }
}

prepare() {
  install_package $triplet-g++ g++-$triplet
  [ -e "$sysroot/DEBIAN/complete" ] || unpack_libraries
  local launcher=""
  command -v ccache > /dev/null && launcher=ccache
  cmake -S . -B "$build" -G Ninja -DCORACLE_TESTS="${TESTS:-OFF}" -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=$arch \
    -DCMAKE_C_COMPILER=$triplet-gcc -DCMAKE_CXX_COMPILER=$triplet-g++ -DCMAKE_CXX_COMPILER_LAUNCHER=$launcher \
    -DCMAKE_SYSROOT="$sysroot" -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER -DCMAKE_FIND_ROOT_PATH_MODE_LIBRARY=ONLY \
    -DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY -DCMAKE_FIND_ROOT_PATH_MODE_PACKAGE=ONLY
}

run_tests() {
  install_package $emulator qemu-user-static > "$build.log"
  local targets=()
  for room in tests/unit/${ROOM:-*}; do targets+=("${room##*/}_test"); done
  ninja -C "$build" "${targets[@]}"
  # The emulator knows neither openat2 nor netfilter's netlink, and what crun starts would have to run without it.
  export GTEST_FILTER='-SandboxTest.*:CommandTest.*:PacketFilterTest.*:Linux/TreeContract/*:KernelCheck.FindsWhatThisMachineNeeds'
  GTEST_FILTER+=':KernelCheck.NamesTheSymbolOfAnUnknownExpression'
  exec tools/unit.sh "$build" $emulator -L "$sysroot"
}

mkdir -p build
if [ "${1:-}" = --run ]; then
  install_package $emulator qemu-user-static > "$build.log"
  exec $emulator -L "$sysroot" "${@:2}"
fi
[ "${1:-}" != --test ] || TESTS=ON
# Not `prepare || ...`: bash would ignore `set -e` in it, and mark a half-unpacked sysroot as complete.
(trap '[ $? = 0 ] || tail -n 20 "$build.log" >&3' EXIT; prepare) 3>&2 > "$build.log" 2>&1
if [ "${1:-}" = --check ]; then exec tools/tidy.py "$build" --cross; fi
if [ "${1:-}" = --test ]; then run_tests; fi
exec ninja -C "$build" "$@"
