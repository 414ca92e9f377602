# SPDX-License-Identifier: GPL-2.0-or-later
# compile_mbedtls(<target> <source tree>): a static mbedTLS 3.6. Unlike Debian's archives, it lets the linker drop each unused function.
function(compile_mbedtls target tree)
  file(GLOB sources ${tree}/library/*.c)
  add_library(${target} STATIC EXCLUDE_FROM_ALL ${sources})
  target_include_directories(${target} SYSTEM PUBLIC ${tree}/include ${CMAKE_CURRENT_FUNCTION_LIST_DIR})
  target_compile_definitions(${target} PUBLIC MBEDTLS_USER_CONFIG_FILE="mbedtls_options.h")
  # The protections of the stack and of branches are those of Debian's archives.
  target_compile_options(${target} PRIVATE -Os -Wno-error -fno-sanitize=all $<$<C_COMPILER_ID:GNU>:-fstack-clash-protection>)
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "aarch64|arm64")
    target_compile_options(${target} PRIVATE -mbranch-protection=standard)
  endif()

  set(hot aes aesce base64 bignum bignum_core chacha20 cipher constant_time ecp ecp_curves gcm poly1305 sha256 sha512)
  list(TRANSFORM hot REPLACE ".+" "${tree}/library/\\0.c")
  set_source_files_properties(${hot} PROPERTIES COMPILE_OPTIONS -O2)
  # With intrinsics AES-GCM is a third faster than with the library's assembly. This file checks for AES-NI at run time, and every
  # processor with AES-NI has SSSE3. aes.c aligns the round keys only if it is also told of the intrinsics.
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
    target_compile_options(${target} PRIVATE -fcf-protection -maes -mpclmul)
    set_source_files_properties(${tree}/library/aesni.c PROPERTIES COMPILE_OPTIONS "-O3;-mssse3")
  endif()
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "^arm" AND CMAKE_SIZEOF_VOID_P EQUAL 4 AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
    # Each of these takes about a twentieth fewer instructions: `make bench ROWS=arm`.
    set_source_files_properties(${tree}/library/bignum.c ${tree}/library/bignum_core.c ${tree}/library/ecp_curves.c
      PROPERTIES COMPILE_OPTIONS "-O2;-marm")
    set_source_files_properties(${tree}/library/sha256.c PROPERTIES COMPILE_OPTIONS -Os)
    verify_with_p256m(${target} ${tree})
  endif()
endfunction()

# p256-m sees only public values here, so its timing under -O3 does not matter. The linker drops its other functions.
function(verify_with_p256m target tree)
  set(directory ${tree}/3rdparty/p256-m/p256-m)
  target_sources(${target} PRIVATE ${directory}/p256-m.c ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/mbedtls_p256_verify.c)
  set_source_files_properties(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/mbedtls_p256_verify.c PROPERTIES INCLUDE_DIRECTORIES ${directory})
  set_source_files_properties(${directory}/p256-m.c PROPERTIES COMPILE_DEFINITIONS MBEDTLS_PSA_P256M_DRIVER_ENABLED
    COMPILE_OPTIONS "-O3;-marm;-finline-limit=160;-fno-ipa-cp-clone;-fno-tree-loop-distribute-patterns;-fno-schedule-insns")
  set_source_files_properties(${tree}/library/pk_wrap.c PROPERTIES COMPILE_DEFINITIONS mbedtls_ecdsa_read_signature=read_signature_with_p256m)
endfunction()
