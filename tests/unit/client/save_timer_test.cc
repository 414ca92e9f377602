// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/save_timer.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle::client {
namespace {

struct SaveTimerTest : ::testing::Test, port::Alarm {
  void on_alarm(port::Timer&) override {
    ++saves;
    timer.count_save();
  }
  void change_every(Duration interval, int times) {
    for (int i = 0; i < times; ++i) {
      timer.save_within(milliseconds(10));
      world.run_for(interval);
    }
  }

  port_sim::World world{1};
  SaveTimer timer{world.machine().clock(), *this};
  int saves = 0;
};

TEST_F(SaveTimerTest, AFewChangesAreSavedAtOnceAndSteadyOnesEveryTwoSeconds) {
  change_every(milliseconds(50), 8);
  EXPECT_EQ(saves, 8);
  change_every(milliseconds(50), 1200);
  EXPECT_EQ(saves, 8 + 30);
  world.run_for(minutes(60));
  saves = 0;
  change_every(milliseconds(50), 20);
  EXPECT_EQ(saves, 8);
}

TEST_F(SaveTimerTest, ALaterDeadlineDoesNotPostponeAnEarlierOne) {
  timer.save_within(minutes(1));
  timer.save_within(seconds(1));
  timer.save_within(minutes(1));
  world.run_for(seconds(2));
  EXPECT_EQ(saves, 1);
  EXPECT_FALSE(timer.is_armed());
}

}  // namespace
}  // namespace coracle::client
