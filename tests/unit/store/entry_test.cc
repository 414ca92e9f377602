// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/entry.h"

#include <gtest/gtest.h>

namespace coracle::store {
namespace {

TEST(EntryEncoding, AForwardedWriteKeepsItsConditionsAndIsRefusedIfCutShort) {
  const std::string bytes =
      Forwarded{{{"pods", 1, 2, 3}, {"cpu", 4, 5, 6}}, true, "m", true}.encode();
  const Forwarded read = Forwarded::decode(bytes).value();
  EXPECT_TRUE(read.contended && read.background);
  ASSERT_EQ(read.claims.size(), 2u);
  const Claim& last = read.claims[1];
  EXPECT_EQ(std::tuple(last.name, last.amount, last.available, last.since),
            std::tuple("cpu", 4, 5, 6u));
  EXPECT_EQ(read.mutation, "m");
  for (size_t size = 0; size + 1 < bytes.size(); ++size)
    EXPECT_FALSE(Forwarded::decode(std::string_view(bytes).substr(0, size))) << size;
}

TEST(EntryEncoding, NoTypeIsTakenForAnotherOrReadBeyondItsEnd) {
  const std::string mutation = Mutation{Operation::kDelete, 0, "key", "", {1, 2}}.encode();
  for (size_t size = 0; size < mutation.size(); ++size)
    EXPECT_FALSE(Mutation::decode(std::string_view(mutation).substr(0, size))) << size;
  EXPECT_FALSE(Refusal::decode(mutation) || Word::decode(mutation) || Forwarded::decode(mutation));
  EXPECT_FALSE(Word::decode(std::string_view("\4").substr(0, 0)));
  std::string refusal = Refusal{{1, 2}, fail(Code::kConflict, std::string(20, '\0'))}.encode();
  EXPECT_FALSE(Mutation::decode(refusal));
  refusal[17] = 99;  // its code
  EXPECT_FALSE(Refusal::decode(refusal));
}

TEST(EntryEncoding, ARefusalKeepsTheTimeUntilARetry) {
  Error error = fail(Code::kUnavailable, "full");
  error.retry_after_s = 10;
  EXPECT_EQ(Refusal::decode(Refusal{{1, 2}, error}.encode())->error.retry_after_s, 10u);
}

}  // namespace
}  // namespace coracle::store
