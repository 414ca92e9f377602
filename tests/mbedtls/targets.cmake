# SPDX-License-Identifier: GPL-2.0-or-later
# The targets mbedtls2, mbedtls3 and mbedtls4: the daemon and some unit tests with the mbedTLS that run.sh provides, in
# BUILD/TARGET. Only the two modules that use mbedTLS are compiled again. The linker takes them instead of the libraries' own.
function(add_mbedtls_variant variant headers library_pattern)
  list(TRANSFORM ARGN REPLACE ".+" ${library_pattern} OUTPUT_VARIABLE files)
  add_mbedtls(${variant}_libraries ${headers} ${files})
  get_target_property(http_units http SOURCES)
  get_target_property(pki_units pki SOURCES)
  add_library(${variant}_objects OBJECT EXCLUDE_FROM_ALL ${http_units} ${pki_units})
  target_compile_options(${variant}_objects PRIVATE ${TEST_OPTIONS})
  target_link_libraries(${variant}_objects PRIVATE http ${variant}_libraries)

  add_custom_target(${variant} COMMAND ${CMAKE_COMMAND} -E copy_if_different $<TARGET_FILE:coracle-shim> ${variant}/)
  foreach(program coracle http_test pki_test peer_test)
    get_target_property(libraries ${program} LINK_LIBRARIES)
    string(REGEX REPLACE "^coracle$" daemon_objects objects ${program})
    add_executable(${program}_${variant} EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${objects}> $<TARGET_OBJECTS:${variant}_objects>)
    target_link_libraries(${program}_${variant} PRIVATE ${libraries} http)
    set_target_properties(${program}_${variant} PROPERTIES MBEDTLS ${variant}_libraries OUTPUT_NAME ${program}
      RUNTIME_OUTPUT_DIRECTORY ${variant} LINKER_LANGUAGE CXX)
    add_dependencies(${variant} ${program}_${variant})
  endforeach()
endfunction()

set(prefix ${PROJECT_SOURCE_DIR}/build/mbedtls)
set(multiarch usr/lib/${CMAKE_LIBRARY_ARCHITECTURE})
add_mbedtls_variant(mbedtls2 /usr/include "/${multiarch}/lib\\0.so" mbedtls mbedx509 mbedcrypto)
add_mbedtls_variant(mbedtls3 ${prefix}/native/usr/include "${prefix}/native/${multiarch}/lib\\0.a" mbedtls mbedx509 mbedcrypto)
add_mbedtls_variant(mbedtls4 ${prefix}/4/include "${prefix}/4/lib/lib\\0.so" mbedtls mbedx509 tfpsacrypto)
