// SPDX-License-Identifier: GPL-2.0-or-later
// An idle cluster tolerates and detects failures as a busy one does.
#include <gtest/gtest.h>

#include "base/log.h"
#include "tests/sim/store_group.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

struct TicksTest : ::testing::Test {
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
    ASSERT_TRUE(group.grow(3, 0));
    ASSERT_TRUE(group.settle_all());
    world.run_for(seconds(10));
    leader = group.leader()->id;
  }
  uint64_t messages_in(Duration time) {
    const uint64_t before = group.net().delivered();
    world.run_for(time);
    return group.net().delivered() - before;
  }
  void write(const std::string& name) {
    Outcome outcome;
    outcome.handle += group.store(leader).propose(
        {Operation::kPut, &api::kConfigMap, "d", name, config_map("d", name, "v"), 0},
        outcome.callback());
    ASSERT_TRUE(world.run_until([&] { return outcome.count > 0; }, seconds(5)));
    ASSERT_TRUE(group.settle_all());
  }
  void await_heartbeat() {
    world.run_for(milliseconds(20));
    const uint64_t before = group.net().delivered();
    ASSERT_TRUE(world.run_until([&] { return group.net().delivered() >= before + 4; }, seconds(1)));
  }
  bool all_follow() {
    return std::ranges::all_of(group.peers(), [this](const auto& peer) {
      return peer->id == leader || peer->store->membership().standing().leader == leader;
    });
  }
  void expect_to_tolerate_delay(uint32_t delay_us) {
    for (int round = 0; round < 20; ++round) {
      const raft::NodeId next = leader % 3 + 1;  // a new term draws new election timeouts
      sim::StoreGroup::Change transfer;
      transfer.handle += group.store(leader).membership().transfer(next, transfer.callback());
      world.run_for(seconds(10));
      ASSERT_TRUE(transfer.done);
      leader = next;
      await_heartbeat();
      group.net().weather = {.delay_least_us = delay_us, .delay_most_us = delay_us};
      EXPECT_FALSE(world.run_until([this] { return !all_follow(); }, seconds(1))) << round;
      group.net().heal();
      world.run_for(seconds(5));  // The replies were late too, so the leader may have stepped down.
    }
  }

  port_sim::World world{7};
  sim::StoreGroup group{world, 7};
  raft::NodeId leader = raft::kNobody;
};

// A round is two heartbeats and their replies.
TEST_F(TicksTest, HeartbeatsKeepTheirIntervalWhenIdle) {
  EXPECT_NEAR(static_cast<double>(messages_in(seconds(10))), 4 * 40, 4);
  write("a");
  EXPECT_NEAR(static_cast<double>(messages_in(seconds(3))), 4 * 12, 4);
}

TEST_F(TicksTest, AHeartbeatMayBeLate) {
  expect_to_tolerate_delay(350'000);
}

TEST_F(TicksTest, AnIdleLeaderThatIsCutOffIsReplacedAndStepsDown) {
  await_heartbeat();
  group.net().cut_off(leader);
  const auto is_replaced = [this] {
    const sim::StoreGroup::Peer* now = group.leader();
    return now != nullptr && now->id != leader;
  };
  EXPECT_TRUE(world.run_until(is_replaced, milliseconds(1550)));
  EXPECT_TRUE(world.run_until(
      [this] { return !group.store(leader).membership().standing().leading; }, seconds(1)));
}

}  // namespace
}  // namespace coracle::store
