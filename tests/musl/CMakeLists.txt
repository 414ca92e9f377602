# SPDX-License-Identifier: GPL-2.0-or-later
# Coracle's libraries for musl, from the source packages that tools/musl.sh unpacks into SOURCES. Only the parts that Coracle
# uses are compiled.
cmake_minimum_required(VERSION 3.20...4.4)
project(musl_libraries LANGUAGES C)
set(CMAKE_POLICY_VERSION_MINIMUM 3.5)  # libyaml names an older version, which CMake 4 refuses.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
add_compile_options(-O0 -g0 -w -fno-sanitize=undefined)

# describe(<pkg-config name> <linker flags>)
function(describe name flags)
  file(WRITE ${PROJECT_BINARY_DIR}/${name}.pc "Name: ${name}\nDescription: ${name} for musl\nVersion: 0\n"
    "Cflags: -I${CMAKE_INSTALL_PREFIX}/include\nLibs: -L${CMAKE_INSTALL_PREFIX}/lib ${flags}\n")
  install(FILES ${PROJECT_BINARY_DIR}/${name}.pc DESTINATION lib/pkgconfig)
endfunction()

# library(<name> <pkg-config name> <patterns of sources below SOURCES...>)
function(library name package)
  list(TRANSFORM ARGN PREPEND ${SOURCES}/)
  file(GLOB sources ${ARGN})
  add_library(${name} STATIC ${sources})
  install(TARGETS ${name} DESTINATION lib)
  describe(${package} -l${name})
endfunction()

library(sqlite3 sqlite3 sqlite3/sqlite3.c)
install(FILES ${SOURCES}/sqlite3/sqlite3.h DESTINATION include)

library(z zlib zlib/adler32.c zlib/crc32.c zlib/deflate.c zlib/inf*.c zlib/trees.c zlib/zutil.c zlib/*compr*.c)
install(FILES ${SOURCES}/zlib/zlib.h ${SOURCES}/zlib/zconf.h DESTINATION include)

library(zstd libzstd libzstd/lib/common/*.c libzstd/lib/compress/*.c libzstd/lib/decompress/*.c)
target_compile_definitions(zstd PRIVATE ZSTD_DISABLE_ASM ZSTD_NO_INLINE)
install(FILES ${SOURCES}/libzstd/lib/zstd.h ${SOURCES}/libzstd/lib/zstd_errors.h DESTINATION include)

library(nghttp2 libnghttp2 nghttp2/lib/*.c)
set(PACKAGE_VERSION 0)
set(PACKAGE_VERSION_NUM 0)
configure_file(${SOURCES}/nghttp2/lib/includes/nghttp2/nghttp2ver.h.in nghttp2/nghttp2ver.h @ONLY)
target_include_directories(nghttp2 PRIVATE ${SOURCES}/nghttp2/lib/includes ${PROJECT_BINARY_DIR})
target_compile_definitions(nghttp2 PRIVATE HAVE_ARPA_INET_H HAVE_NETINET_IN_H HAVE_CLOCK_GETTIME HAVE_DECL_CLOCK_MONOTONIC=1)
install(FILES ${SOURCES}/nghttp2/lib/includes/nghttp2/nghttp2.h ${PROJECT_BINARY_DIR}/nghttp2/nghttp2ver.h DESTINATION include/nghttp2)

# These have CMake projects that need no configuration.
set(BUILD_TESTING OFF CACHE BOOL "")
set(LIBUV_BUILD_SHARED OFF CACHE BOOL "")
set(ENABLE_PROGRAMS OFF CACHE BOOL "")
set(ENABLE_TESTING OFF CACHE BOOL "")
set(GEN_FILES OFF CACHE BOOL "")
set(DISABLE_PACKAGE_CONFIG_AND_INSTALL OFF CACHE BOOL "")
foreach(package libuv1 libyaml mbedtls)
  add_subdirectory(${SOURCES}/${package} ${package})
endforeach()
describe(libuv -luv)
describe(yaml-0.1 -lyaml)

# libmnl and libnftnl are Debian's binaries. They were built for glibc, and musl lacks only the functions of fortify.c.
add_library(fortify STATIC fortify.c)
install(TARGETS fortify DESTINATION lib)
describe(libmnl "-lmnl -lfortify -u__fprintf_chk -rdynamic")  # the linker does not match their versioned names
describe(libnftnl -lnftnl)
