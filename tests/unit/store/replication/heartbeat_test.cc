// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/heartbeat.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

std::string node(std::string_view beat, std::string_view ready, std::string_view written) {
  return join({R"({"kind":"Node","apiVersion":"v1","metadata":{"name":"n","managedFields":[)",
               R"({"time":")", written,
               R"("}]},"status":{"conditions":[{"type":"Ready","status":")", ready,
               R"(","lastHeartbeatTime":")", beat, R"("}]}})"});
}

TEST(Heartbeat, WaitsIfOnlyItsTimesAreNew) {
  const auto before = api::make_object(api::kNode, node("10:00", "True", "10:00"), 1);
  ASSERT_TRUE(before);
  EXPECT_TRUE(may_wait(api::kNode, *before, node("10:30", "True", "10:30")));
  EXPECT_FALSE(may_wait(api::kNode, *before, node("10:30", "Fals", "10:30")));
  EXPECT_FALSE(may_wait(api::kNode, *before, node("10:30", "False", "10:30")));
  EXPECT_FALSE(may_wait(api::kNode, {}, node("10:30", "True", "10:30"))) << "a new one";
  EXPECT_TRUE(may_wait(api::kLease, {}, "{}"));
  EXPECT_FALSE(may_wait(api::kConfigMap, {}, "{}"));
  const api::ObjectRef pod = *api::make_object(
      api::kPod, R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"a","namespace":"d"}})", 1);
  EXPECT_TRUE(may_wait(api::kPod, pod, R"({"waiting":{"reason":"CrashLoopBackOff"}})"));
  EXPECT_FALSE(may_wait(api::kPod, pod, R"({"waiting":{"reason":"ContainerCreating"}})"));
}

// Compacting the history takes megabytes, for which the heartbeat's request is not charged.
TEST(Heartbeat, TrimsTheHistoryOnlyAfterItsRequest) {
  Bench bench;
  ASSERT_TRUE(bench.open());
  for (int i = 0; i < 30; ++i)
    ASSERT_NE(bench.put("large-" + std::to_string(i), std::string(50'000, 'x')), 0u);
  bench.world.run_for(minutes(11));
  const size_t before = bench.store->figures().memory_bytes;
  ASSERT_TRUE(bench.store->vouch("n"));
  EXPECT_EQ(bench.store->figures().memory_bytes, before);
  bench.world.run_for(milliseconds(1));
  EXPECT_LT(bench.store->figures().memory_bytes, before / 2);
}

TEST(Heartbeat, IsOnlyTheRenewalOfANodeOrALease) {
  const std::string text = node("10:00", "True", "10:00");
  EXPECT_FALSE(is_heartbeat(*api::make_object(api::kNode, text, 1).value(), text + " "));
  const std::string map = config_map("d", "a", "1");
  EXPECT_FALSE(is_heartbeat(*api::make_object(api::kConfigMap, map, 1).value(), map));
  EXPECT_FALSE(has_heartbeats(api::kConfigMap));
}

}  // namespace
}  // namespace coracle::store
