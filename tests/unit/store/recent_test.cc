// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/recent.h"

#include <gtest/gtest.h>

#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

TEST(Recent, KeepsTheLatestSmallAnswersUntilAKeyBelowThemIsWritten) {
  Recent recent;
  recent.keep("large", {*api::make_object(api::kConfigMap,
                                          config_map("d", "n", std::string(5000, 'x')), 1)});
  EXPECT_FALSE(recent.find("large"));
  for (int i = 0; i < 34; ++i)
    recent.keep(std::to_string(i) + "/", {});
  EXPECT_FALSE(recent.find("0/") || recent.find("1/"));
  EXPECT_TRUE(recent.find("2/") && recent.find("33/"));
  recent.forget("2/name");
  EXPECT_FALSE(recent.find("2/"));
  recent.clear();
  EXPECT_FALSE(recent.find("33/"));
}

TEST(Recent, RemembersShortKeysThatHoldNothing) {
  Recent recent;
  for (const std::string& key : {std::string("a"), std::string("b"), std::string(200, 'x')})
    recent.keep_absent(key);
  EXPECT_FALSE(recent.is_absent(std::string(200, 'x')));
  recent.forget("a");
  EXPECT_FALSE(recent.is_absent("a"));
  EXPECT_TRUE(recent.is_absent("b"));
  recent.clear();
  EXPECT_FALSE(recent.is_absent("b"));
}

TEST(Recent, AKeyIsRepeatedFromItsThirdReadInARow) {
  Recent recent;
  std::string repeated;
  for (const char* key : {"a", "a", "a", "b", "b", "b", "b"})
    repeated += recent.is_repeated(key) ? key : "-";
  EXPECT_EQ(repeated, "--a--bb");
}

}  // namespace
}  // namespace coracle::store
