// SPDX-License-Identifier: GPL-2.0-or-later
#include "budget/shares.h"

#include <gtest/gtest.h>

#include "budget/budget.h"

namespace coracle::budget {
namespace {

TEST(Shares, AddUpToTheRamOfServersAndAgents) {
  for (const bool is_server : {true, false}) {
    for (uint64_t ram = 64 << 20; ram <= uint64_t{1} << 30; ram += ram / 2) {
      Shares shares;
      shares.divide(ram, is_server);
      uint64_t sum = 0;
      for (size_t row = 0; row < std::size(kShareRows); ++row)
        sum += shares.bytes_of(static_cast<Component>(row));
      EXPECT_LE(sum, ram);
      EXPECT_GT(sum, ram - kShareParts);
      EXPECT_LE(default_memory_bytes(ram), shares.bytes_of(Component::kRequests));
    }
  }
}

TEST(Shares, TheSystemUsesWhatIsNotMeasured) {
  Shares shares;
  shares.divide(64 << 20, true);
  shares.set_used(Component::kIndex, 9 << 20);
  shares.set_heap(12 << 20);
  EXPECT_EQ(shares.used_by(Component::kSystem), size_t{3} << 20);
  EXPECT_EQ(shares.furthest_over_share().name, "index");
  shares.set_heap(30 << 20);
  EXPECT_EQ(shares.furthest_over_share().name, "system");
}

}  // namespace
}  // namespace coracle::budget
