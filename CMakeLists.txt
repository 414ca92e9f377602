# SPDX-License-Identifier: GPL-2.0-or-later
# Source files are found by glob, and src/layers.txt names the libraries: a new file needs no line here.
# The project is developed with GCC 16 and CMake 4.4. The lower limits are those of the toolchains that build device images.
cmake_minimum_required(VERSION 3.20...4.4)
project(coracle VERSION 0.2.0 LANGUAGES C CXX)

option(CORACLE_TESTS "build the tests" ON)
option(CORACLE_FUZZ "libFuzzer targets, fuzz_<name> from tests/fuzz/<name>.cc; needs clang++" OFF)
option(CORACLE_SANITIZE "address and undefined-behaviour sanitizers" OFF)
option(CORACLE_UNITY "compile several files as one, in half the time; needs python3" ON)
option(CORACLE_STATIC_CXX_RUNTIME "link the used parts of libstdc++ and libgcc into coracle, if the toolchain has their archives" ON)
option(CORACLE_WERROR "warnings are errors; off for compilers that nobody here has tried" ON)
include(tools/cmake/release.cmake)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are none, and the scan would preprocess each file once more.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-Os -g1")
set(CMAKE_C_FLAGS_RELEASE "-Os -g1")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")

# ccache's preprocessor mode reuses a precompiled header after a change of comments. GCC recognizes "#pragma once" files by their
# bytes, and would then include the changed one twice. The depend mode compares the files themselves.
if(CMAKE_CXX_COMPILER_LAUNCHER MATCHES "ccache$")
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_DEPEND=1 ${CMAKE_CXX_COMPILER_LAUNCHER})
endif()

add_compile_options(-Wall -Wextra $<$<BOOL:${CORACLE_WERROR}>:-Werror> -ffunction-sections -fdata-sections
  -fstack-protector-strong -fPIE
  "$<$<COMPILE_LANGUAGE:CXX>:-fno-exceptions;-fno-rtti;-Wpedantic;-Wconversion;-Wshadow>")
# _FORTIFY_SOURCE needs optimization, and sanitizers replace it. A level that the build system has chosen is kept.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT CORACLE_SANITIZE AND NOT CORACLE_FUZZ
   AND NOT "${CMAKE_CXX_COMPILER_ARG1} ${CMAKE_CXX_FLAGS}" MATCHES "_FORTIFY_SOURCE")
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
endif()
# At -Os g++ copies and clears memory with `rep movsb` and `rep stosb`, which start slowly for the short texts that most are.
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  add_compile_options($<$<AND:$<CXX_COMPILER_ID:GNU>,$<NOT:$<STREQUAL:$<TARGET_PROPERTY:NAME>,coracle-shim>>>:-mstringop-strategy=libcall>)
endif()
# No allocator here asks how large a block was that comes back; every std::string would tell.
add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-fno-sized-deallocation>)
# Nothing throws: unwind tables would only be a seventh of the binary (debuggers have .debug_frame).
add_compile_options(-fno-asynchronous-unwind-tables -fno-unwind-tables)
# Debugging information and assertions name files relative to the tree, so that no binary holds a build path.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=. -ffile-prefix-map=${PROJECT_BINARY_DIR}=build)
add_compile_definitions(_FILE_OFFSET_BITS=64)
# Boards of 32 bits live beyond 2038, too. Debian's libraries for them were built without; of what they share with us only
# mbedTLS's saved session differs: ours is longer, and only the library looks into it.
if(CMAKE_SIZEOF_VOID_P EQUAL 4)
  add_compile_definitions(_TIME_BITS=64)
  add_compile_options(-Wno-psabi)  # how g++ 6 passed arguments on ARM
endif()
# -O2: strings that end alike are kept once.
add_link_options(-pie -Wl,-O2 -Wl,--gc-sections -Wl,-z,relro,-z,now -Wl,--as-needed)
# lld folds functions that came out equal, a fifteenth of the binary; nobody here compares functions.
# 15 is the first that packs relocations as loaders want them. The toolchain file of a build system brings its own linker.
find_program(LLD NAMES ld.lld HINTS /usr/lib/llvm-19/bin /usr/lib/llvm-16/bin /usr/lib/llvm-15/bin)
if(LLD AND NOT CORACLE_FUZZ AND NOT CMAKE_TOOLCHAIN_FILE)
  execute_process(COMMAND ${LLD} --version OUTPUT_VARIABLE lld_version)
  string(REGEX MATCH "LLD ([0-9]+)" lld_version "${lld_version}")
  if(CMAKE_MATCH_1 GREATER_EQUAL 15)
    get_filename_component(lld_folder ${LLD} DIRECTORY)
    add_link_options(-B${lld_folder} -fuse-ld=lld)
    if(NOT CORACLE_SANITIZE)  # a report must name the function that ran
      add_link_options(-Wl,--icf=all)
    endif()
  endif()
endif()
if(NOT CMAKE_CROSSCOMPILING)  # the loader has to know them, too: glibc 2.36, musl 1.2.4
  include(CheckCXXSourceRuns)
  get_property(link_options DIRECTORY PROPERTY LINK_OPTIONS)
  set(CMAKE_REQUIRED_LINK_OPTIONS ${link_options} -Wl,-z,pack-relative-relocs)
  check_cxx_source_runs("int main() { return 0; }" PACKS_RELOCATIONS)
  unset(CMAKE_REQUIRED_LINK_OPTIONS)
  if(PACKS_RELOCATIONS)
    add_link_options(-Wl,-z,pack-relative-relocs)
  endif()
endif()
if(CORACLE_SANITIZE)
  add_compile_options(-fsanitize=address,undefined,float-cast-overflow -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_compile_definitions(_GLIBCXX_ASSERTIONS)  # an index beyond a container's size, but within its allocation
  # With g++'s two shared runtimes UBSan ignores log_path, and ASan refuses to start behind an LD_PRELOAD library.
  add_link_options(-fsanitize=address,undefined "$<$<CXX_COMPILER_ID:GNU>:-static-libasan;-static-libubsan>")
endif()
if((CORACLE_SANITIZE OR CORACLE_FUZZ) AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_definitions(__SANITIZE_ADDRESS__)  # as g++ defines it
endif()
# The scheduler alone, with a store that costs nothing.
if(CORACLE_TESTS)
  file(GLOB sched_bench_sources CONFIGURE_DEPENDS tests/bench/scheduler/*.cc)
  add_executable(coracle_sched_bench EXCLUDE_FROM_ALL ${sched_bench_sources})
  target_link_libraries(coracle_sched_bench PRIVATE scheduler api json port_sim base)
endif()

if(CORACLE_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=undefined)
  add_compile_options(-Wno-shadow)  # g++ judges: clang objects to enumerators of classes, too
  add_link_options(-fsanitize=address,undefined)
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(MNL REQUIRED IMPORTED_TARGET libmnl)
pkg_check_modules(NFTNL REQUIRED IMPORTED_TARGET libnftnl)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
include(tools/cmake/mbedtls.cmake)

# What every request passes through many times: 4 KiB buy a twentieth of its steps. Measure before adding to this list.
set(hot_sources
  src/base/arena.cc src/base/search.cc src/json/extent.cc src/json/scanner.cc src/json/item.cc src/json/tree.cc src/json/write.cc
  src/api/skim.cc src/api/schema/fields.cc src/api/schema/defaults.cc src/api/schema/validation.cc src/api/object.cc src/http/head.cc src/store/disk/pack.cc
  src/client/cache.cc src/network/node/proxy/service_proxy.cc src/network/node/proxy/slice_index.cc
  src/api/apply/apply.cc src/api/apply/field_set.cc src/api/apply/field_type.cc
  src/base/bytes.cc src/base/packed_set.cc src/base/sort.cc src/json/writer.cc src/store/recent.cc src/api/schema/zero_values.cc src/api/schema/names.cc
  src/api/protobuf/encoder.cc src/api/protobuf/protobuf.cc src/api/protobuf/wire.cc)
set_source_files_properties(${hot_sources}
  PROPERTIES COMPILE_OPTIONS $<$<OR:$<CONFIG:Release>,$<BOOL:${CORACLE_SANITIZE}>>:-O2> SKIP_PRECOMPILE_HEADERS ON)

if(CORACLE_UNITY)
  find_program(PYTHON3 python3 NO_CMAKE_FIND_ROOT_PATH)
  add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:-Wno-subobject-linkage>)  # meant for headers, which included sources are not
  # Collecting the compiler's garbage below 512 MiB takes a twentieth of the time.
  add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=ggc-min-heapsize=524288> -pipe)
endif()

# unity(<name> <variable>): replaces the sources in the variable by groups of them (tools/unity.py). A file that has options
# of its own stays alone.
function(unity name variable)
  if(NOT CORACLE_UNITY OR NOT PYTHON3)
    return()
  endif()
  set(separate ${hot_sources} src/config/release.cc src/pki/stream_cipher.cc)
  foreach(source ${${variable}})
    get_filename_component(source ${source} ABSOLUTE)
    file(RELATIVE_PATH source ${PROJECT_SOURCE_DIR} ${source})
    if(source IN_LIST separate)
      list(APPEND alone ${source})
    else()
      list(APPEND grouped ${source})
    endif()
  endforeach()
  execute_process(COMMAND ${PYTHON3} -B tools/unity.py ${PROJECT_BINARY_DIR}/unity/${name} ${grouped}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE groups RESULT_VARIABLE status)
  if(NOT status EQUAL 0)
    message(FATAL_ERROR "tools/unity.py failed (it needs Python 3.9); configure with -DCORACLE_UNITY=OFF")
  endif()
  set(${variable} ${groups} ${alone} PARENT_SCOPE)
endfunction()

include(tools/cmake/layers.cmake)
include(tools/cmake/page_files.cmake)
target_link_libraries(json PUBLIC PkgConfig::YAML)
target_link_libraries(pki PRIVATE ${mbedtls_target})
target_link_libraries(http PUBLIC PkgConfig::NGHTTP2 PkgConfig::ZLIB PRIVATE ${mbedtls_target})
target_link_options(http INTERFACE $<TARGET_PROPERTY:${mbedtls_target},INTERFACE_HANDSHAKE_OPTIONS>)
target_link_libraries(archive PUBLIC PkgConfig::ZLIB PkgConfig::ZSTD)
target_link_libraries(store PUBLIC PkgConfig::SQLITE PkgConfig::ZLIB)
target_link_libraries(port_linux PUBLIC PkgConfig::UV PkgConfig::MNL PkgConfig::NFTNL)
target_link_libraries(port_sim PUBLIC PkgConfig::SQLITE)

# The headers that nearly every file reads are parsed once for all modules that compile alike.
set(USUAL_HEADERS <algorithm> <array> <cstdint> <cstring> <deque> <functional> <map> <memory> <optional> <set> <span> <string>
  <string_view> <unordered_map> <utility> <vector>)
set(BASE_HEADERS src/base/bytes.h src/base/limits.h src/base/log.h src/base/result.h src/base/time.h)
target_precompile_headers(base PRIVATE ${USUAL_HEADERS} ${BASE_HEADERS})
target_precompile_headers(api PRIVATE ${USUAL_HEADERS} ${BASE_HEADERS} src/api/kind.h src/api/meta.h src/api/object.h)
set(layers_below_api budget json raft http grpc pki cel archive peer port_linux port_sim)
foreach(layer ${layers})
  if(layer IN_LIST layers_below_api)
    target_precompile_headers(${layer} REUSE_FROM base)
  elseif(NOT layer MATCHES "^(base|api)$")
    target_precompile_headers(${layer} REUSE_FROM api)
  endif()
endforeach()

if(EXISTS ${PROJECT_SOURCE_DIR}/src/daemon/main.cc)
  add_library(daemon_objects OBJECT src/daemon/main.cc)
  add_executable(coracle $<TARGET_OBJECTS:daemon_objects>)
  # The linker lays out code in this order, and the kernel maps 64 KiB or more around each page that is used. What only a server
  # runs therefore comes last, where an agent never maps it.
  set(daemon_libraries ${layers})
  list(REVERSE daemon_libraries)
  set(server_layers ${daemon_libraries})
  list(FILTER server_layers INCLUDE REGEX "^(apiserver|peer|store|scheduler|raft|cel)$|controller|^backup_")
  list(REMOVE_ITEM daemon_libraries port_sim ${server_layers})
  list(APPEND daemon_libraries ${server_layers})
  target_link_libraries(daemon_objects PRIVATE ${daemon_libraries})
  target_link_libraries(coracle PRIVATE ${daemon_libraries})
  # Of the compiler's runtime only operator new and parts of the containers are used, 80 KiB. The shared libraries take 1.1 MiB of RSS.
  if(CORACLE_STATIC_CXX_RUNTIME AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT CORACLE_SANITIZE)
    include(CheckCXXSourceCompiles)
    set(CMAKE_REQUIRED_LINK_OPTIONS -pie -static-libstdc++ -static-libgcc)
    set(CMAKE_REQUIRED_FLAGS -fPIE)
    check_cxx_source_compiles("#include <string>\nint main(int, char** v) { return std::string(*v).empty(); }" HAS_STATIC_CXX_RUNTIME)
    unset(CMAKE_REQUIRED_FLAGS)
    unset(CMAKE_REQUIRED_LINK_OPTIONS)
    if(HAS_STATIC_CXX_RUNTIME)
      target_link_options(coracle PRIVATE -static-libstdc++ -static-libgcc)
    endif()
  endif()
  target_precompile_headers(daemon_objects REUSE_FROM base)
  set_source_files_properties(src/config/release.cc PROPERTIES COMPILE_DEFINITIONS
    "CORACLE_VERSION=\"${release_version}\";CORACLE_COMMIT=\"${release_commit}\";CORACLE_COMMIT_DATE=\"${release_date}\"")
endif()

# The shim is freestanding: no libc, no start files, one static binary of a few KiB.
file(GLOB shim_sources CONFIGURE_DEPENDS port/linux/shim/*.cc)
if(shim_sources)
  add_executable(coracle-shim ${shim_sources})
  if(TARGET coracle)
    add_dependencies(coracle coracle-shim)
  endif()
  target_compile_options(coracle-shim PRIVATE -Os -ffreestanding -fno-pie -fno-pic
    -fno-asynchronous-unwind-tables -fno-unwind-tables -fno-threadsafe-statics -fno-sanitize=all)
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")  # The canary is in thread-local storage there, which the shim lacks.
    target_compile_options(coracle-shim PRIVATE -mstack-protector-guard=global)
  endif()
  target_include_directories(coracle-shim PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_options(coracle-shim PRIVATE -nostdlib -static -no-pie -Wl,--build-id=none -fno-sanitize=all
    "$<$<CXX_COMPILER_ID:GNU>:-Wl,-z,noseparate-code>")  # zig's clang rejects it
  if(NOT CMAKE_TOOLCHAIN_FILE)  # Build systems strip by themselves, and Yocto rejects a program that is already stripped.
    target_link_options(coracle-shim PRIVATE -s)
  endif()
endif()

# What a device gets. Paths are those that the start scripts name.
if(CMAKE_INSTALL_PREFIX_INITIALIZED_TO_DEFAULT)
  set(CMAKE_INSTALL_PREFIX /usr CACHE PATH "" FORCE)
endif()
if(TARGET coracle)
  install(TARGETS coracle coracle-shim DESTINATION bin)
  install(DIRECTORY rootfs-overlay/ DESTINATION / USE_SOURCE_PERMISSIONS)
endif()

if(CORACLE_TESTS)
  enable_testing()
  include(GoogleTest)
  find_package(GTest REQUIRED)
  set(TEST_OPTIONS -O0 -Wp,-U_FORTIFY_SOURCE)  # compiled more often than run; fortification needs optimization
  if(CMAKE_SIZEOF_VOID_P EQUAL 4)
    list(APPEND TEST_OPTIONS -Wno-conversion)  # tests count by small numbers of 64 bits
  endif()
  # tests/unit/MODULE/*.cc become the program MODULE_test, which links all layers of that module.
  file(GLOB unit_rooms RELATIVE ${PROJECT_SOURCE_DIR}/tests/unit CONFIGURE_DEPENDS tests/unit/*)
  list(REMOVE_ITEM unit_rooms base)
  list(PREPEND unit_rooms base)  # the others take its precompiled header
  # The tests of the features' controllers use the cluster of tests/unit/controllers.
  file(GLOB controller_fixture_sources CONFIGURE_DEPENDS tests/unit/controllers/*.cc)
  list(FILTER controller_fixture_sources EXCLUDE REGEX "_test[.]cc$")
  add_library(controller_fixture STATIC ${controller_fixture_sources})
  target_compile_options(controller_fixture PRIVATE ${TEST_OPTIONS})
  target_link_libraries(controller_fixture PUBLIC controllers_runner port_sim GTest::gtest)
  foreach(unit ${unit_rooms})
    file(GLOB_RECURSE unit_sources CONFIGURE_DEPENDS tests/unit/${unit}/*.cc)
    list(REMOVE_ITEM unit_sources ${controller_fixture_sources})
    if(unit_sources)
      unity(${unit}_test unit_sources)
      add_executable(${unit}_test ${unit_sources})
      target_compile_options(${unit}_test PRIVATE ${TEST_OPTIONS})
      target_include_directories(${unit}_test PRIVATE ${PROJECT_SOURCE_DIR})
      target_link_libraries(${unit}_test PRIVATE ${layers_of_${unit}} port_sim GTest::gtest_main)
      if(unit STREQUAL "base")
        target_precompile_headers(base_test PRIVATE ${USUAL_HEADERS} <gtest/gtest.h>)
      else()
        target_precompile_headers(${unit}_test REUSE_FROM base_test)
      endif()
      if(unit MATCHES "^(controllers|storage|network|update)$")
        target_link_libraries(${unit}_test PRIVATE controller_fixture)
      endif()
      if(unit MATCHES "^(archive|image|storage|network)$")
        target_link_libraries(${unit}_test PRIVATE node)  # Some of their tests run a whole agent.
      endif()
      if(unit STREQUAL "storage")
        target_link_libraries(${unit}_test PRIVATE backup_node)  # which writes the archives
      endif()
      if(unit STREQUAL "peer")
        target_link_libraries(${unit}_test PRIVATE port_linux)  # over both ports
      endif()
      if(unit STREQUAL "port_linux" AND TARGET coracle-shim)
        add_dependencies(${unit}_test coracle-shim)  # found beside the executable
      endif()
      add_test(NAME unit.${unit} COMMAND ${unit}_test WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    endif()
  endforeach()
endif()

if(CORACLE_TESTS)
  include(tests/hooks/targets.cmake)
  include(tests/growth/targets.cmake)
  include(tests/mbedtls/targets.cmake)
endif()

# Simulated power cuts and clusters (the suite sim), and kill -9 of a real writer on a real disk.
if(CORACLE_TESTS AND EXISTS ${PROJECT_SOURCE_DIR}/tests/sim/main.cc)
  file(GLOB sim_sources CONFIGURE_DEPENDS tests/sim/*.cc)
  list(FILTER sim_sources EXCLUDE REGEX "(kill9|quorum_[a-z]+|linear).cc$")
  unity(coracle_sim sim_sources)
  add_executable(coracle_sim ${sim_sources} tests/unit/http/certificates.cc)
  target_link_libraries(coracle_sim PRIVATE cluster apiserver controllers_runner scheduler store http api json port_sim base)
  target_precompile_headers(coracle_sim REUSE_FROM base)
endif()
if(CORACLE_TESTS AND EXISTS ${PROJECT_SOURCE_DIR}/tests/sim/kill9.cc)
  add_executable(coracle_kill9 tests/sim/kill9.cc)
  target_link_libraries(coracle_kill9 PRIVATE store port_linux port_sim)
endif()

# Several members of the store, and nothing above it.
if(CORACLE_TESTS AND EXISTS ${PROJECT_SOURCE_DIR}/tests/sim/quorum_main.cc)
  file(GLOB quorum_sources CONFIGURE_DEPENDS tests/sim/quorum_*.cc)
  unity(quorum_sim quorum_sources)
  add_library(quorum_sim OBJECT ${quorum_sources} tests/sim/linear.cc)
  target_link_libraries(quorum_sim PUBLIC store port_sim)
  target_precompile_headers(quorum_sim REUSE_FROM base)
  add_executable(coracle_quorum)
  target_link_libraries(coracle_quorum PRIVATE quorum_sim)
endif()

# Three whole servers and an agent.
if(CORACLE_TESTS AND EXISTS ${PROJECT_SOURCE_DIR}/tests/sim/servers/main.cc)
  file(GLOB servers_sources CONFIGURE_DEPENDS tests/sim/servers/*.cc)
  unity(servers_sim servers_sources)
  add_library(servers_sim OBJECT ${servers_sources} tests/sim/linear.cc)
  target_link_libraries(servers_sim PUBLIC daemon cluster apiserver controllers_runner scheduler node client store port_sim)
  target_precompile_headers(servers_sim REUSE_FROM base)
  add_executable(coracle_servers)
  target_link_libraries(coracle_servers PRIVATE servers_sim)

  # The suite sim-teeth: only the files with a planted fault are compiled again. The linker takes them instead of the libraries' own.
  set(teeth_sources "")
  foreach(name raft store apiserver node)
    get_target_property(units ${name} SOURCES)
    foreach(unit ${units})
      file(STRINGS ${unit} included REGEX "^#include \"src/.*[.]cc\"")
      list(TRANSFORM included REPLACE "#include \"(.*)\"" "\\1")
      foreach(source ${unit} ${included})
        file(STRINGS ${source} hook REGEX "bites[(]" LIMIT_COUNT 1)
        if(hook)
          list(APPEND teeth_sources ${unit})
          break()
        endif()
      endforeach()
    endforeach()
  endforeach()
  add_library(teeth OBJECT EXCLUDE_FROM_ALL ${teeth_sources} tests/sim/teeth/planted.cc)
  target_compile_definitions(teeth PRIVATE CORACLE_TEETH)
  target_link_libraries(teeth PUBLIC cluster apiserver controllers_runner scheduler node client store)
  foreach(sim quorum servers)
    add_executable(coracle_${sim}_teeth EXCLUDE_FROM_ALL)
    target_link_libraries(coracle_${sim}_teeth PRIVATE teeth ${sim}_sim)
  endforeach()
endif()

# The client of `make bench`: loads a running server over TLS.
if(TARGET coracle)
  file(GLOB bench_sources CONFIGURE_DEPENDS tests/bench/*.cc)
  unity(coracle_bench bench_sources)
  add_executable(coracle_bench EXCLUDE_FROM_ALL ${bench_sources})
  target_link_libraries(coracle_bench PRIVATE api grpc http pki json port_linux base)
endif()

# Agents by the hundred, as servers see them.
if(CORACLE_TESTS)
  file(GLOB herd_sources CONFIGURE_DEPENDS tests/bench/herd/*.cc)
  unity(coracle_herd herd_sources)
  add_executable(coracle_herd ${herd_sources})
  target_link_libraries(coracle_herd PRIVATE client cluster nodeapi port_linux)
endif()

if(CORACLE_FUZZ)
  file(GLOB fuzzers CONFIGURE_DEPENDS tests/fuzz/*.cc)
  foreach(source ${fuzzers})
    get_filename_component(target ${source} NAME_WE)
    add_executable(fuzz_${target} ${source})
    target_link_libraries(fuzz_${target} PRIVATE ${layers_of_backup} nodeapi cluster node store api cel peer raft http pki json port_sim)
    target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
  endforeach()
  find_package(OpenSSL 3 REQUIRED)  # the judge of these two
  target_link_libraries(fuzz_certificate_chain PRIVATE OpenSSL::Crypto)
  target_link_libraries(fuzz_name_constraints PRIVATE mbedtls_default OpenSSL::Crypto)
endif()
