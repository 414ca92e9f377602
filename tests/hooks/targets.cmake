# SPDX-License-Identifier: GPL-2.0-or-later
# The test build, BUILD/test-build/coracle, which the end-to-end suites run: the daemon's own objects and the files of this folder.
# These override weak functions of the daemon, to add checks and to inject faults. It is linked whenever the daemon is.
file(GLOB hook_sources CONFIGURE_DEPENDS tests/hooks/*.cc)
add_executable(coracle_test_build $<TARGET_OBJECTS:daemon_objects> ${hook_sources})
target_link_libraries(coracle_test_build PRIVATE ${daemon_libraries})
get_target_property(daemon_link_options coracle LINK_OPTIONS)
list(APPEND daemon_link_options LINKER:--wrap=syscall)  # for discard_guard.cc
set_target_properties(coracle_test_build PROPERTIES OUTPUT_NAME coracle RUNTIME_OUTPUT_DIRECTORY test-build LINKER_LANGUAGE CXX
  LINK_OPTIONS "${daemon_link_options}")
add_custom_command(TARGET coracle_test_build POST_BUILD COMMAND ${CMAKE_COMMAND} -E create_symlink ../coracle-shim test-build/coracle-shim)
add_dependencies(coracle coracle_test_build)
