# SPDX-License-Identifier: GPL-2.0-or-later
# The target mbedtls3: the daemon and some unit tests linked with the mbedTLS 3.6 that run.sh unpacks, in BUILD/mbedtls3. Only
# the two modules that use mbedTLS are compiled again. The linker takes them instead of the libraries' own.
set(mbedtls3_usr ${PROJECT_SOURCE_DIR}/build/mbedtls3-dev/usr)
set(mbedtls3_libraries libmbedtls.a libmbedx509.a libmbedcrypto.a)
list(TRANSFORM mbedtls3_libraries PREPEND ${mbedtls3_usr}/lib/${CMAKE_LIBRARY_ARCHITECTURE}/)

set(mbedtls3_units "")
foreach(name http pki)
  get_target_property(units ${name} SOURCES)
  list(APPEND mbedtls3_units ${units})
endforeach()
add_library(mbedtls3_objects OBJECT EXCLUDE_FROM_ALL ${mbedtls3_units})
target_include_directories(mbedtls3_objects SYSTEM BEFORE PRIVATE ${mbedtls3_usr}/include)
target_compile_options(mbedtls3_objects PRIVATE ${TEST_OPTIONS})
target_link_libraries(mbedtls3_objects PRIVATE http pki)

add_custom_target(mbedtls3 COMMAND ${CMAKE_COMMAND} -E copy_if_different $<TARGET_FILE:coracle-shim> mbedtls3/)
foreach(program coracle http_test pki_test peer_test)
  get_target_property(libraries ${program} LINK_LIBRARIES)
  string(REGEX REPLACE "^coracle$" daemon_objects objects ${program})
  add_executable(${program}_mbedtls3 EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${objects}> $<TARGET_OBJECTS:mbedtls3_objects>)
  target_link_libraries(${program}_mbedtls3 PRIVATE ${mbedtls3_libraries} ${libraries})
  set_target_properties(${program}_mbedtls3 PROPERTIES OUTPUT_NAME ${program} RUNTIME_OUTPUT_DIRECTORY mbedtls3 LINKER_LANGUAGE CXX)
  add_dependencies(mbedtls3 ${program}_mbedtls3)
endforeach()
