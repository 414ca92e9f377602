// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/packed_set.h"

#include <random>
#include <set>

#include <gtest/gtest.h>

namespace coracle {
namespace {

std::string random_text(std::mt19937& random) {
  std::string text(random() % 50 == 0 ? random() % 1200 : random() % 3 * 70, 'p');
  for (size_t length = random() % 7; length > 0; --length)
    text += std::string_view("\0ab\xff", 4)[random() % 4];
  return text;
}

TEST(PackedSet, BehavesLikeAnOrderedSet) {
  std::mt19937 random(7);
  PackedSet packed;
  std::set<std::string> model;
  for (int step = 0; step < 120'000; ++step) {
    const std::string text = random_text(random);
    const auto wanted = model.lower_bound(text);
    const PackedSet::Cursor found = packed.lower_bound(text);
    ASSERT_EQ(static_cast<bool>(found), wanted != model.end());
    ASSERT_TRUE(!found || *found == *wanted);
    if (random() % 10 < (step / 20'000 % 2 == 0 ? 8u : 1u))
      ASSERT_EQ(packed.insert(text), model.insert(text).second);
    else
      ASSERT_EQ(packed.erase(text), model.erase(text) > 0);
  }
  ASSERT_EQ(packed.size(), model.size());
  auto wanted = model.begin();
  for (PackedSet::Cursor each = packed.lower_bound({}); each; each.next())
    ASSERT_EQ(*each, *wanted++);
  EXPECT_EQ(wanted, model.end());
}

TEST(PackedSet, TakesLittleMemoryAndGivesItBack) {
  PackedSet names;
  for (int i = 0; i < 100'000; ++i)
    names.insert("default/a-long-name-of-a-job-" + std::to_string(i * 7919 % 100'000));
  EXPECT_LT(names.bytes(), 10u * names.size());
  EXPECT_EQ(names.find_after("default/a-long-name-of-a-job-9999"), "");
  names.erase_with_prefix("default/");
  EXPECT_EQ(names.bytes(), 0u);
}

}  // namespace
}  // namespace coracle
