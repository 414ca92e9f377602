// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/heartbeat.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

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

}  // namespace
}  // namespace coracle::store
