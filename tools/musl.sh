#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# musl.sh [TARGET...]: builds the daemon and its shim, or the given targets, for x86_64-linux-musl in build/musl.
# The compiler is zig's clang, with libc++: $ZIG, or else conda-forge's if micromamba is installed. The libraries are compiled from
# Debian 13's source packages, except libmnl and libnftnl. The programs load Debian 13's musl. Nothing is installed.
# Nothing is optimized: that is quicker, and the larger frames test the sizes of the thread stacks.
set -euo pipefail
cd "$(dirname "$0")/.."
build=$PWD/build/musl
work=$build.deps
prefix=$work/usr
zig=${ZIG:-$PWD/build/zig/bin/zig}
export ZIG_GLOBAL_CACHE_DIR=$work/zig-cache ZIG_LOCAL_CACHE_DIR=$work/zig-cache PKG_CONFIG_LIBDIR=$prefix/lib/pkgconfig
toolchain=(-G Ninja -DCMAKE_TOOLCHAIN_FILE="$work/toolchain.cmake")
# -Os is for zig's libc++. zig would raise musl's default size of a thread's stack, 128 KiB.
link_flags="-Os -dynamic -Wl,--dynamic-linker,$prefix/lib/ld-musl-x86_64.so.1 -Wl,-z,stack-size=131072"

fail() { echo "musl: $*" >&2; exit 1; }

write_toolchain() {
  local tool
  mkdir -p "$work/bin"
  # zig compiles its runtime libraries anew, for minutes, for each set of options that it links with. So CMake's probes do not link.
  for tool in cc c++; do
    cat > "$work/bin/$tool" << END
#!/bin/sh
case "\$*" in *CompilerId.c*) set -- -c "\$@" ;; esac
exec "$zig" $tool -target x86_64-linux-musl -isystem "$prefix/include" "\$@"
END
  done
  for tool in ar ranlib; do printf '#!/bin/sh\nexec %q %s "$@"\n' "$zig" $tool > "$work/bin/$tool"; done
  chmod +x "$work"/bin/*
  cat > "$work/toolchain.cmake" << END
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR x86_64)
set(CMAKE_C_COMPILER "$work/bin/cc")
set(CMAKE_CXX_COMPILER "$work/bin/c++")
set(CMAKE_AR "$work/bin/ar")
set(CMAKE_RANLIB "$work/bin/ranlib")
set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
set(CMAKE_FIND_ROOT_PATH "$work")
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
END
}

build_libraries() {
  tools/deps.sh --only tcl  # SQLite's build joins its sources with it
  tools/debian_unpack.sh trixie source "$work/sources" libuv1 libyaml libzstd mbedtls nghttp2 sqlite3 zlib
  tools/debian_unpack.sh trixie amd64 "$work/musl" 'musl!'
  tools/debian_unpack.sh bookworm amd64 "$work/netfilter" {libmnl0,libmnl-dev,libnftnl11,libnftnl-dev}'!'
  [ -e "$work/sources/sqlite3/sqlite3.c" ] || (cd "$work/sources/sqlite3" && ./configure --disable-tcl && make sqlite3.c)
  mkdir -p "$prefix/lib"
  cp -a "$work/netfilter/usr/include" "$prefix"
  cp -a "$work"/netfilter/usr/lib/x86_64-linux-gnu/*.so* "$work/musl/usr/lib/x86_64-linux-musl/libc.so" "$prefix/lib"
  mv "$prefix/lib/libc.so" "$prefix/lib/ld-musl-x86_64.so.1"
  cmake -S tests/musl -B "$work/libraries" "${toolchain[@]}" -DSOURCES="$work/sources" -DCMAKE_INSTALL_PREFIX="$prefix" \
    -DCMAKE_INSTALL_LIBDIR=lib
  ninja -j "$(nproc)" -C "$work/libraries" install
}

prepare() {
  [ -n "${ZIG:-}" ] || [ -x "$zig" ] || micromamba create -y -p "$PWD/build/zig" -c conda-forge zig=0.15.2
  write_toolchain
  build_libraries
  cmake -S . -B "$build" "${toolchain[@]}" -DCORACLE_TESTS=OFF -DCORACLE_WERROR=OFF -DCMAKE_BUILD_RPATH="$prefix/lib" \
    -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS=-fno-sanitize=undefined -DCMAKE_EXE_LINKER_FLAGS="$link_flags"
}

[ "$(uname -m)" = x86_64 ] || fail "this needs an x86-64 machine"
command -v "$zig" > /dev/null || { [ -z "${ZIG:-}" ] && command -v micromamba > /dev/null; } ||
  fail "install zig 0.15 and set ZIG to its path, or install micromamba"
mkdir -p build
echo "musl: building the libraries; see ${build#"$PWD/"}.log"
# Not `prepare || ...`: bash would ignore `set -e` in it.
(trap '[ $? = 0 ] || tail -n 20 "$build.log" >&3' EXIT; prepare) 3>&2 > "$build.log" 2>&1
exec ninja -k 0 -j "$(nproc)" -C "$build" "${@:-coracle}"
