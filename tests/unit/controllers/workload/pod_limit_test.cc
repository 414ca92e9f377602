// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/workload/pod_limit.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "tests/unit/controllers/census_of.h"

namespace coracle::controllers {
namespace {

class PodLimitTest : public ::testing::Test, Ages {
 protected:
  // How many of 10,000 missing Pods one plan may create.
  size_t creatable(size_t template_bytes, size_t existing) {
    json::Tree tree;
    const std::string text =
        join({R"({"metadata":{"name":"a","namespace":"d"},"spec":{"template":{"a":")",
              std::string(template_bytes, 'a'), "\"}}}"});
    cluster_.put(api::kReplicaSet, tree.parse(text).value());
    const Census census = testing::census_of(cluster_);
    const Now now{cluster_, cluster_.now, *this, census, {}};
    plan_ = {};
    return creatable_pods(now, parse(cluster_.get(api::kReplicaSet, "d", "a")), existing, 10'000,
                          plan_);
  }
  Duration since_change(const api::Object&) const override { return {}; }

  testing::Cluster cluster_{Wall{1'700'000'000'000'000'000}};
  api::Plan plan_;
};

TEST_F(PodLimitTest, AnOrdinaryTemplateIsLimitedByTheCount) {
  EXPECT_EQ(creatable(1000, 2040), 8u);
  EXPECT_TRUE(plan_.notes.empty());
  EXPECT_EQ(creatable(1000, 2048), 0u);
  ASSERT_EQ(plan_.notes.size(), 1u);
  EXPECT_EQ(plan_.notes[0].reason, "TooManyPods");
}

TEST_F(PodLimitTest, ALargeTemplateGetsOnePodInEachPlan) {
  EXPECT_EQ(creatable(1'000'000, 0), 1u);
  EXPECT_EQ(creatable(1'000'000, 100), 1u);
}

}  // namespace
}  // namespace coracle::controllers
