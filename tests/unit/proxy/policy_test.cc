// SPDX-License-Identifier: GPL-2.0-or-later
// What real packets cannot show; tests/cluster/network-policies-match-a-model has the rest.
#include <gtest/gtest.h>

#include "api/pod/network_view.h"
#include "base/bytes.h"
#include "port/sim/world.h"
#include "proxy/policy/policy_enforcer.h"
#include "tests/unit/proxy/fake_client.h"

namespace coracle::proxy {
namespace {

class PolicyTest : public ::testing::Test, LocalPods, port::PolicyFilter {
 protected:
  void put_policy(std::string_view spec) {
    client_.put(api::kNetworkPolicy,
                join({R"({"metadata":{"name":"p","namespace":"shop"},"spec":)", spec, "}"}));
    world_.run_for(milliseconds(1));
  }
  void put_remote_pod(std::string_view phase) {
    client_.put(api::kPod,
                join({R"({"metadata":{"name":"far","namespace":"other"},"spec":{"nodeName":"there"},
      "status":{"podIPs":[{"ip":"10.42.1.2"}],"phase":")",
                      phase, "\"}}"}));
    world_.run_for(milliseconds(1));
  }
  std::string ranges() {
    std::string text;
    for (const port::PolicyRule& rule : ruleset_.chains["ingress shop/p"])
      text += join({rule.first.text(), "-", rule.last.text(), " "});
    return text;
  }

  port_sim::World world_{7};
  FakeClient client_;
  port::PolicyRuleset ruleset_;
  int applied_ = 0;
  bool refuses_ = false;
  PolicyEnforcer enforcer_{{client_, client_, *this, world_.machine().clock(), *this},
                           {"here", "v", {}}};

 private:
  // The API's form of this Pod is not known.
  std::vector<LocalPod> local_pods() const override {
    return {{"shop", {}, "v1", {*parse_ip("10.42.0.2")}}};
  }
  Result<> apply(port::PolicyRuleset ruleset, bool) override {
    if (refuses_) return fail(Code::kIo, "no memory");
    ruleset_ = std::move(ruleset);
    ++applied_;
    return {};
  }
  Result<> apply(const port::PodSources&) override { return {}; }
  bool is_intact() override { return true; }
  Result<> remove() override {
    ruleset_ = {};
    return {};
  }
};

TEST_F(PolicyTest, ExceptionsMayNestTouchAndLieAtTheEnds) {
  put_policy(R"({"ingress":[{"from":[{"ipBlock":{"cidr":"0.0.0.0/0","except":
    ["255.0.0.0/8","10.1.0.0/16","10.0.0.0/8","11.0.0.0/32","0.0.0.0/31"]}}]}]})");
  EXPECT_EQ(ranges(), "0.0.0.2-9.255.255.255 11.0.0.1-254.255.255.255 ");
}

TEST_F(PolicyTest, LabelsThatAreNotKnownAllowNothing) {
  put_policy(R"({"podSelector":{"matchLabels":{"a":"b"}},"ingress":[{}]})");
  const std::vector<port::PolicyRule> only_drop = {{.action = port::PolicyRule::Action::kDrop}};
  ASSERT_EQ(ruleset_.ingress.size(), 1u);
  EXPECT_EQ(ruleset_.chains[ruleset_.ingress.begin()->second], only_drop);
  put_remote_pod("Running");
  put_policy(
      R"({"ingress":[{"from":[{"namespaceSelector":{"matchExpressions":[{"key":"a","operator":"DoesNotExist"}]}}]}]})");
  EXPECT_EQ(ruleset_.address_sets.begin()->second.size(), 0u);
  client_.put(api::kNamespace, R"({"metadata":{"name":"other"}})");
  world_.run_for(milliseconds(1));
  EXPECT_EQ(ruleset_.address_sets.begin()->second.size(), 1u);
}

TEST_F(PolicyTest, OnlyChangesThatMatterReachTheKernel) {
  put_remote_pod("Pending");
  EXPECT_EQ(applied_, 0) << "there is no policy";
  put_policy(R"({"ingress":[{"from":[{"namespaceSelector":{}}]}]})");
  put_remote_pod("Running");
  world_.run_for(minutes(60));
  EXPECT_EQ(applied_, 1);
  EXPECT_EQ(ruleset_.address_sets.begin()->second.size(), 2u);
  put_remote_pod("Succeeded");
  EXPECT_EQ(ruleset_.address_sets.begin()->second.size(), 1u) << "its address is free again";
}

TEST_F(PolicyTest, APodMustWaitWhileTheKernelRefuses) {
  refuses_ = true;
  EXPECT_TRUE(enforcer_.sync()) << "there is no policy";
  put_policy("{}");
  EXPECT_FALSE(enforcer_.sync());
  EXPECT_EQ(enforcer_.problem(), "cannot apply the NetworkPolicies: no memory");
  refuses_ = false;
  world_.run_for(seconds(6));
  EXPECT_EQ(enforcer_.problem(), "");
  EXPECT_EQ(ruleset_.ingress.size(), 1u);
}

TEST(NetworkView, HasNothingButWhatPoliciesNeed) {
  EXPECT_EQ(
      api::network_view(api::kPod,
                        R"({"metadata":{"name":"a","labels":{"b":"c"},"annotations":{"d":"secret"}},
    "spec":{"nodeName":"n","containers":[{"env":[{"value":"secret"}],"ports":[{"containerPort":1},
    {"name":"web","containerPort":80,"hostPort":8080}]}]},"status":{"message":"secret","podIPs":[{"ip":"10.42.0.2"}]}})"),
      R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"a","labels":{"b":"c"}},"spec":{"nodeName":"n",)"
      R"("containers":[{"ports":[{"name":"web","containerPort":80}]}]},"status":{"podIPs":[{"ip":"10.42.0.2"}]}})");
}

}  // namespace
}  // namespace coracle::proxy
