# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# needs: cmake ninja
mkdir -p "$WORK"/prefix/{include/mbedtls,lib}
cd "$WORK" || exit
cat > CMakeLists.txt << END
cmake_minimum_required(VERSION 3.20...4.4)
project(trial LANGUAGES NONE)
include("$TOP/tools/cmake/mbedtls.cmake")
END
configure() { cmake -G Ninja -S . -B build -DCORACLE_MBEDTLS_PREFIX="$WORK/prefix"; }
configure_with() {  # configure_with VERSION
  echo "#define MBEDTLS_VERSION_STRING   \"$1\"" > prefix/include/mbedtls/build_info.h
  configure
}
refuses "No mbedTLS headers" configure
touch prefix/lib/libmbed{tls,x509,crypto}.a
for version in 2.16.12 3.5.2 4.0.0 5.1.0; do refuses "mbedTLS $version is not supported" configure_with $version; done
contains 2.28 "$(configure_with 2.28.3)" "no TLS 1.3"
lacks 3.6 "$(configure_with 3.6.6)" "no TLS 1.3"
refuses "No libtfpsacrypto.a" configure_with 4.1.0
touch prefix/lib/libtfpsacrypto.a
configure
refuses "MBEDTLS must be auto, static or system" env MBEDTLS=3 "$TOP/tools/mbedtls.sh"
equal "the prefix for the system's library" "$(MBEDTLS=system "$TOP/tools/mbedtls.sh")" ""
