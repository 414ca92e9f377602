// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/pod_needs.h"

#include <gtest/gtest.h>

namespace coracle::client {
namespace {

TEST(PodNeeds, ChangeOnlyWithTheFirstAndTheLastUser) {
  const api::Key shared{&api::kConfigMap, "d", "shared"};
  const api::Key own{&api::kSecret, "d", "own"};
  PodNeeds needs;
  EXPECT_TRUE(needs.set({"d", "a"}, {shared}));
  EXPECT_FALSE(needs.set({"d", "a"}, {shared}));
  EXPECT_FALSE(needs.set({"d", "b"}, {shared}));
  EXPECT_TRUE(needs.set({"d", "b"}, {own}));
  EXPECT_TRUE(needs.all() == (std::set<api::Key>{shared, own}));
  EXPECT_TRUE(needs.erase({"d", "a"}));
  EXPECT_FALSE(needs.erase({"d", "a"}));
  EXPECT_TRUE(needs.all() == std::set<api::Key>{own});
}

}  // namespace
}  // namespace coracle::client
