// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/evictions.h"

#include <gtest/gtest.h>

namespace coracle::apiserver {
namespace {

api::ObjectRef seal(const api::Kind& kind, const std::string& text, uint64_t version) {
  json::Tree tree;
  return api::seal(kind, tree.parse(text).value(), version).value();
}

// One budget, which may change.
class OneBudget final : public api::State {
 public:
  api::ObjectRef get(const api::Kind& kind,
                     std::string_view,
                     std::string_view name) const override {
    for (const api::ObjectRef& pod : pods) {
      if (&kind == &api::kPod && pod->name() == name) return pod;
    }
    return {};
  }
  void list(const api::Kind& kind, std::string_view, api::Visitor& visitor) const override {
    for (const api::ObjectRef& budget : budgets) {
      if (&kind == &api::kPodDisruptionBudget) visitor.visit(budget);
    }
    for (const api::ObjectRef& pod : pods) {
      if (&kind == &api::kPod) visitor.visit(pod);
    }
  }
  uint64_t version() const override { return 1; }
  std::vector<api::ObjectRef> budgets;
  std::vector<api::ObjectRef> pods;
};

api::ObjectRef budget(int allowed, uint64_t version) {
  return seal(api::kPodDisruptionBudget,
              R"({"metadata":{"name":"b","namespace":"d","uid":"u","generation":1},
    "spec":{"selector":{"matchLabels":{"a":"b"}}},"status":{"observedGeneration":1,
    "currentHealthy":2,"desiredHealthy":1,"disruptionsAllowed":)" +
                  std::to_string(allowed) + "}}",
              version);
}

api::ObjectRef pod(const std::string& phase,
                   const std::string& ready,
                   const std::string& name = "p") {
  return seal(api::kPod,
              R"({"metadata":{"name":")" + name +
                  R"(","namespace":"d","uid":"u","labels":{"a":"b"}},
    "status":{"phase":")" +
                  phase + R"(","conditions":[{"type":"Ready","status":")" + ready + R"("}]}})",
              5);
}

TEST(Evictions, CountThePodsThatTheStatusStillIncludes) {
  OneBudget state;
  std::vector<store::Claim> claims;
  state.budgets = {budget(1, 7)};
  state.pods = {pod("Running", "True"), pod("Running", "True", "q")};
  ASSERT_TRUE(admit_eviction(state, *state.pods[0], claims));
  ASSERT_EQ(claims.size(), 1u);
  EXPECT_EQ(claims[0].available, 1);
  state.pods.pop_back();
  const auto refused = admit_eviction(state, *state.pods[0], claims);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::kTooManyRequests);
  EXPECT_EQ(refused.error().causes[0].message,
            "The disruption budget b needs 1 healthy pods and has 1 currently");
}

TEST(Evictions, LetGoWhatIsNoLoss) {
  OneBudget state;
  std::vector<store::Claim> claims;
  state.budgets = {budget(0, 7)};
  EXPECT_TRUE(admit_eviction(state, *pod("Pending", "False"), claims));
  EXPECT_TRUE(admit_eviction(state, *pod("Failed", "False"), claims));
  EXPECT_TRUE(admit_eviction(state, *pod("Running", "False"), claims));  // enough others work
  EXPECT_FALSE(admit_eviction(state, *pod("Running", "True"), claims));
  state.budgets.push_back(budget(5, 9));
  EXPECT_EQ(admit_eviction(state, *pod("Running", "True"), claims).error().code, Code::kInternal);
  state.budgets.clear();
  EXPECT_TRUE(admit_eviction(state, *pod("Running", "True"), claims));
}

}  // namespace
}  // namespace coracle::apiserver
