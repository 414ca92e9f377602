// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/key_index.h"

#include <gtest/gtest.h>

namespace coracle {
namespace {

TEST(KeyIndex, FindsKeysInOrderAndHoldsEachOnce) {
  using Keys = std::vector<std::string_view>;
  constexpr uint64_t kHashes[] = {1, 3, 3};
  KeyIndex index;
  index.add(kHashes, "b");
  index.add(kHashes, "a");
  ASSERT_EQ(index.find(1), (Keys{"a", "b"}));
  ASSERT_EQ(index.find(3), (Keys{"a", "b"}));
  EXPECT_EQ(index.find(2), Keys{});
  EXPECT_EQ(index.find(1)[0].data(), index.find(3)[0].data());
  index.remove(kHashes, "a");
  EXPECT_EQ(index.find(3), Keys{"b"});
}

}  // namespace
}  // namespace coracle
