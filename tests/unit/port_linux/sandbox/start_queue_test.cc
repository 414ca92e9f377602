// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/sandbox/start_queue.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle::port_linux {
namespace {

struct StartQueueTest : ::testing::Test, StartQueue::Sender {
  static constexpr size_t kLimit = StartQueue::kConcurrentMax;

  StartQueueTest() {
    for (size_t i = 0; i < 3 * kLimit; ++i)
      turns.emplace_back(queue, *this, std::to_string(i));
  }
  void send(const std::string& record) override { begun.push_back(record); }

  port_sim::World world{1};
  StartQueue queue{world.machine().clock()};
  std::vector<std::string> begun;
  std::list<StartQueue::Turn> turns;
};

TEST_F(StartQueueTest, AStartWaitsUntilAnEarlierOneHasEnded) {
  world.run_for(seconds(1));
  EXPECT_EQ(begun.size(), kLimit);
  turns.pop_front();
  world.run_for(seconds(1));
  EXPECT_EQ(begun.size(), kLimit + 1);
  EXPECT_EQ(begun.back(), std::to_string(kLimit));
}

TEST_F(StartQueueTest, StartsThatHangHoldTheOthersOnlyForAWhile) {
  world.run_for(StartQueue::kCountedFor + seconds(1));
  EXPECT_EQ(begun.size(), 2 * kLimit);
  turns.back().begin();
  world.run_for(minutes(1));
  EXPECT_EQ(begun.size(), 3 * kLimit);
}

}  // namespace
}  // namespace coracle::port_linux
