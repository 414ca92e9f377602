// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/read_gate.h"

#include <gtest/gtest.h>

namespace coracle::store {
namespace {

struct Reader final {
  void on_confirmed(Result<> result) { confirmed += result ? 1 : 0; }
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

}  // namespace
}  // namespace coracle::store
