// SPDX-License-Identifier: GPL-2.0-or-later
// Elections on disks whose syncs take longer than an election timeout.
#include <cstdint>
#include <random>
#include <string_view>
#include <tuple>

#include <gtest/gtest.h>

#include "base/log.h"
#include "tests/sim/store_group.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

// Milliseconds for a sync on each of the two survivors.
using SlowDiskTest = ::testing::TestWithParam<std::tuple<int64_t, int64_t>>;

TEST_P(SlowDiskTest, SurvivorsElectALeaderWithinAFewSyncsAndKeepIt) {
  set_log_sink([](Level, std::string_view) {});
  const auto [first_ms, second_ms] = GetParam();
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    port_sim::World world(seed);
    sim::StoreGroup group(world, seed);
    ASSERT_TRUE(group.grow(3));
    ASSERT_TRUE(group.settle_all());
    const raft::NodeId dead = group.leader()->id;
    const raft::NodeId first = dead % 3 + 1;
    // A job of a simulated job queue waits twice: to run, and to be reported.
    group.peer(first).machine->job_latency = {milliseconds(first_ms / 2),
                                              milliseconds(first_ms / 2)};
    group.peer(first % 3 + 1).machine->job_latency = {milliseconds(second_ms / 2),
                                                      milliseconds(second_ms / 2)};
    Outcome under_way;
    if (seed % 2 == 0) {
      under_way.handle += group.store(dead).propose(
          {Operation::kPut, &api::kConfigMap, "d", "a", config_map("d", "a", "1")},
          under_way.callback());
      world.run_for(milliseconds(5));
    }
    group.cut_power(group.peer(dead));
    ASSERT_TRUE(group.settle_leader(seconds(4) + milliseconds(4 * second_ms))) << seed;
    const raft::Term term = group.leader()->store->leading_term();
    Outcome outcome;
    outcome.handle += group.store(first).propose(
        {Operation::kPut, &api::kConfigMap, "d", "b", config_map("d", "b", "1")},
        outcome.callback());
    world.run_for(seconds(60));
    EXPECT_TRUE(outcome.ok()) << seed;
    ASSERT_NE(group.leader(), nullptr) << seed;
    EXPECT_EQ(group.leader()->store->leading_term(), term) << seed;
  }
}

TEST(SlowFollowers, LargeWritesThroughAllMembersWaitInsteadOfBeingDropped) {
  set_log_sink([](Level, std::string_view) {});
  port_sim::World world(1);
  sim::StoreGroup group(world, 1);
  const StoreOptions usual;
  group.segment_bytes = usual.segment_bytes;
  group.segments = usual.segments;
  group.message_bytes = usual.message_bytes;
  ASSERT_TRUE(group.grow(3));
  ASSERT_TRUE(group.settle_all());
  for (raft::NodeId member = 1; member <= 3; ++member) {
    if (member != group.leader()->id)
      group.peer(member).machine->job_latency = {milliseconds(100), milliseconds(100)};
  }
  std::mt19937 random(1);
  Outcome outcomes[18];
  for (size_t at = 0; at < std::size(outcomes); ++at) {
    std::string value(400'000, 'a');  // It must not shrink much when it is packed.
    for (char& c : value)
      c = static_cast<char>('a' + random() % 26);
    const std::string name = std::to_string(at);
    outcomes[at].handle +=
        group.store(at % 3 + 1)
            .propose({Operation::kPut, &api::kConfigMap, "d", name, config_map("d", name, value)},
                     outcomes[at].callback());
  }
  world.run_for(seconds(60));
  for (const Outcome& outcome : outcomes)
    EXPECT_TRUE(outcome.ok()) << &outcome - outcomes;
}

INSTANTIATE_TEST_SUITE_P(Syncs,
                         SlowDiskTest,
                         ::testing::Values(std::tuple(2, 2),
                                           std::tuple(300, 300),
                                           std::tuple(1500, 1500),
                                           std::tuple(2, 5000),
                                           std::tuple(2000, 5000),
                                           std::tuple(5000, 5000)));

}  // namespace
}  // namespace coracle::store
