// SPDX-License-Identifier: GPL-2.0-or-later
// Linked into the instrumented unit tests. MUTANT_SITE and MUTANT_CHANGE select one mutant. With
// MUTANT_COVERAGE=FILE there is none, and the file receives the sites that each test reaches, and
// their values.
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <unordered_set>

#include <gtest/gtest.h>

namespace {

std::string_view variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

void record(std::FILE* file, unsigned site, bool value) {
  static auto& reached = *new std::unordered_set<uint64_t>;  // Static destructors reach sites too.
  static const testing::TestInfo* last = nullptr;
  const testing::TestInfo* test = testing::UnitTest::GetInstance()->current_test_info();
  if (test == nullptr) return;
  if (test != last) reached.clear();
  last = test;
  if (reached.insert(uint64_t{site} * 2 + value).second)
    std::fprintf(file, "%u %d %s.%s\n", site, value, test->test_suite_name(), test->name());
}

}  // namespace

bool mutate_condition(unsigned site, bool value) {
  static std::FILE* const kCoverage = std::fopen(variable("MUTANT_COVERAGE").data(), "we");
  static const auto kSite = std::strtoul(variable("MUTANT_SITE").data(), nullptr, 10);
  static const std::string_view kChange = variable("MUTANT_CHANGE");
  if (kCoverage != nullptr) record(kCoverage, site, value);
  if (site != kSite) return value;
  return kChange == "negated" ? !value : kChange == "true";
}
