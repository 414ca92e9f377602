# SPDX-License-Identifier: GPL-2.0-or-later
# compile_mbedtls(<target> <source tree>): a static mbedTLS 3.6. Unlike Debian's archives, it lets the linker drop each unused function.
function(compile_mbedtls target tree)
  file(GLOB sources ${tree}/library/*.c)
  add_library(${target} STATIC EXCLUDE_FROM_ALL ${sources})
  target_include_directories(${target} SYSTEM PUBLIC ${tree}/include ${CMAKE_CURRENT_FUNCTION_LIST_DIR})
  target_compile_definitions(${target} PUBLIC MBEDTLS_USER_CONFIG_FILE="mbedtls_options.h")
  # The protections of the stack and of branches are those of Debian's archives.
  target_compile_options(${target} PRIVATE -Os -Wno-error -fno-sanitize=all $<$<C_COMPILER_ID:GNU>:-fstack-clash-protection>)
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "aarch64")
    target_compile_options(${target} PRIVATE -mbranch-protection=standard)
  endif()

  set(hot aes aesce bignum bignum_core chacha20 cipher constant_time ecp ecp_curves gcm poly1305 sha256 sha512)
  list(TRANSFORM hot REPLACE ".+" "${tree}/library/\\0.c")
  set_source_files_properties(${hot} PROPERTIES COMPILE_OPTIONS -O2)
  # With intrinsics AES-GCM is a third faster than with the library's assembly. This file checks for AES-NI at run time, and every
  # processor with AES-NI has SSSE3. aes.c aligns the round keys only if it is also told of the intrinsics.
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
    target_compile_options(${target} PRIVATE -fcf-protection -maes -mpclmul)
    set_source_files_properties(${tree}/library/aesni.c PROPERTIES COMPILE_OPTIONS "-O3;-mssse3")
  endif()
endfunction()
