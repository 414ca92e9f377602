# SPDX-License-Identifier: GPL-2.0-or-later
# BUILD/asan/http_test: the tests that drop connections, with the modules http and budget under AddressSanitizer.
get_target_property(http_units http SOURCES)
get_target_property(budget_units budget SOURCES)
add_executable(http_test_asan EXCLUDE_FROM_ALL ${http_units} ${budget_units} tests/unit/http/drop_test.cc tests/unit/http/certificates.cc)
target_compile_options(http_test_asan PRIVATE ${TEST_OPTIONS} -fsanitize=address)
target_link_options(http_test_asan PRIVATE -fsanitize=address)
target_link_libraries(http_test_asan PRIVATE http port_sim GTest::gtest_main)
set_target_properties(http_test_asan PROPERTIES OUTPUT_NAME http_test RUNTIME_OUTPUT_DIRECTORY asan)
