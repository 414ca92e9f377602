// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/read_gate.h"

#include <gtest/gtest.h>

namespace coracle::store {
namespace {

struct Reader final {
  void on_confirmed(const Result<>& result) { confirmed += result ? 1 : 0; }
  int confirmed = 0;
};

TEST(ReadGate, TakesNoAnswerToAnEarlierLife) {
  ReadGate gate(1000);
  Reader reader;
  gate.add({&reader, &Reader::on_confirmed}, Mono{1});
  ASSERT_EQ(gate.ask(Mono{1}), 1000u);
  gate.answered({.index = 5, .request = 999});
  gate.answered({.index = 5, .request = 70'000});  // lives begin anywhere
  gate.applied(6);
  EXPECT_EQ(reader.confirmed, 0);
  gate.answered({.index = 7, .request = 1000});
  gate.applied(6);
  EXPECT_EQ(reader.confirmed, 0);
  gate.applied(7);
  EXPECT_EQ(reader.confirmed, 1);
}

TEST(ReadGate, ReadersOfACommittedIndexAskNothingAndWaitForTheirOwnIndex) {
  ReadGate gate(1);
  Reader reader;
  for (const raft::Index index : {5, 5, 7})
    gate.add_at(index, {&reader, &Reader::on_confirmed}, Mono{}, {});
  gate.ask_again();
  EXPECT_FALSE(gate.ask(Mono{}));
  gate.applied(6);
  EXPECT_EQ(reader.confirmed, 2);
  gate.expire(Mono{} + seconds(14));
  EXPECT_FALSE(gate.idle());
  gate.expire(Mono{} + seconds(15));
  EXPECT_TRUE(gate.idle());
}

TEST(ReadGate, AnAnswerServesItsQuestionAndEarlierOnesThatHaveNone) {
  ReadGate gate(1);
  Reader reader;
  for (uint64_t request = 1; request <= 4; ++request) {
    gate.add({&reader, &Reader::on_confirmed}, Mono{});
    EXPECT_EQ(gate.ask(Mono{}), request);
  }
  gate.answered({.index = 5, .request = 1});
  gate.answered({.index = 7, .request = 3});
  gate.applied(5);
  EXPECT_EQ(reader.confirmed, 1);
  gate.expire(Mono{} + milliseconds(999));
  EXPECT_FALSE(gate.ask(Mono{}));
  gate.expire(Mono{} + seconds(1));
  EXPECT_EQ(gate.ask(Mono{}), 5u);
  gate.end(fail(Code::kUnavailable, "ended"));
  EXPECT_TRUE(gate.idle() && reader.confirmed == 1);
}

}  // namespace
}  // namespace coracle::store
