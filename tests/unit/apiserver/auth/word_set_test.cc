// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "apiserver/auth/rbac.h"

namespace coracle::apiserver {
namespace {

TEST(WordSet, ANewlineDoesNotSeparateWords) {
  WordSet verbs;
  for (const char* word : {"get\n*", "", "list", "list"})
    verbs.add(word);
  EXPECT_FALSE(verbs.has("*"));
  EXPECT_FALSE(verbs.has("get"));
  EXPECT_TRUE(verbs.has("get\n*"));
  EXPECT_EQ(verbs.words(), (std::vector<std::string_view>{"get\n*", "", "list"}));
}

}  // namespace
}  // namespace coracle::apiserver
