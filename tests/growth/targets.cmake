# BUILD/growth-build/coracle is the test build with the counters of counters.cc. It is linked from the daemon's own objects.
# With CORACLE_COUNT_BLOCKS the modules are compiled to count each basic block too; only this program links then.
option(CORACLE_COUNT_BLOCKS "count basic blocks for the growth test" OFF)
add_executable(coracle_growth_build EXCLUDE_FROM_ALL $<TARGET_OBJECTS:daemon_objects> ${hook_sources} tests/growth/counters.cc)
target_link_libraries(coracle_growth_build PRIVATE ${daemon_libraries})
set_source_files_properties(tests/growth/counters.cc PROPERTIES COMPILE_OPTIONS "-O2;-fno-builtin")
set(counted_calls memcmp bcmp strncmp memcpy memmove memchr strlen _ZNK7coracle4json4Node2atEm)
list(TRANSFORM counted_calls PREPEND -Wl,--wrap=)
set_target_properties(coracle_growth_build PROPERTIES OUTPUT_NAME coracle RUNTIME_OUTPUT_DIRECTORY growth-build
  LINK_OPTIONS "${daemon_link_options};${counted_calls}")
add_dependencies(coracle_growth_build coracle-shim)
if(CORACLE_COUNT_BLOCKS)
  foreach(module base json cel http api client apiserver scheduler node_api node ${layers_of_controllers} ${layers_of_network} ${layers_of_storage})
    target_compile_options(${module} PRIVATE -fsanitize-coverage=trace-pc)
  endforeach()
endif()
