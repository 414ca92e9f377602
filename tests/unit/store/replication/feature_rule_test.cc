// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/store/replication/three_members.h"

namespace coracle::store {
namespace {

using FeatureRule = ThreeMembers;

TEST_F(FeatureRule, ANewFeatureNeedsAllMembersAndNotOnlyAQuorum) {
  constexpr uint8_t kNext = kProtocolNewest + 1;
  EXPECT_TRUE(members(1).all_members_support(kProtocolNewest));
  group.net().upgraded = {1, 2};
  EXPECT_FALSE(members(1).all_members_support(kNext));
  group.net().upgraded = {1, 2, 3};
  EXPECT_TRUE(members(1).all_members_support(kNext));
  ASSERT_EQ(await(add(1, "learner")), "ok");
  EXPECT_FALSE(members(1).all_members_support(kNext));
}

}  // namespace
}  // namespace coracle::store
