// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/read_slices.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"

namespace coracle::store {
namespace {

class ReadSlicesTest : public ::testing::Test {
 protected:
  ReadSlicesTest() { slices.listen({this, &ReadSlicesTest::on_slice_end}, milliseconds(100)); }
  void on_slice_end() { ++ends; }
  // The turn goes on: only the wall clock moves.
  void read_for(Duration time) {
    machine.clock().set_wall(machine.clock().wall() + time);
    slices.count_read();
  }

  port_sim::World world{1};
  port_sim::Machine& machine = world.machine("a");
  ReadSlices slices{machine.clock()};
  int ends = 0;
};

TEST_F(ReadSlicesTest, ALongPassEndsASliceAtEachInterval) {
  for (int i = 0; i <= 100; ++i)
    read_for(milliseconds(10));
  EXPECT_EQ(ends, 10);
}

TEST_F(ReadSlicesTest, ShortTurnsEndNone) {
  for (int i = 0; i < 10; ++i) {
    read_for(milliseconds(1));
    read_for(milliseconds(90));
    world.run_for(seconds(1));
  }
  EXPECT_EQ(ends, 0);
}

TEST_F(ReadSlicesTest, AClockThatIsSetBackDoesNotProlongASlice) {
  read_for(milliseconds(1));
  read_for(minutes(-60));
  read_for(milliseconds(100));
  EXPECT_EQ(ends, 2);
}

}  // namespace
}  // namespace coracle::store
