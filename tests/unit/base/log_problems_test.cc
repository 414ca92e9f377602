// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/log_problems.h"

#include <gtest/gtest.h>

namespace coracle {
namespace {

TEST(RetryErrorLog, LogsOneKindOfErrorEveryTenMinutes) {
  static int warnings;
  warnings = 0;
  set_problem_sink([](Level, std::string_view, std::string_view) { ++warnings; });
  RetryErrorLog errors;
  for (int second = 0; second < 15 * 60; ++second)
    errors.log(Mono() + seconds(second), "cannot write", fail(Code::kInternal, "no webhook"));
  EXPECT_EQ(warnings, 2);
  errors.log(Mono() + minutes(15), "cannot write", fail(Code::kForbidden, "denied"));
  EXPECT_EQ(warnings, 3);
  set_problem_sink(nullptr);
}

}  // namespace
}  // namespace coracle
