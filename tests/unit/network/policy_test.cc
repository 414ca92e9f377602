// SPDX-License-Identifier: GPL-2.0-or-later
// What real packets cannot show; tests/cluster/network-policies-match-a-model has the rest.
#include <gtest/gtest.h>

#include "api/pod/network_view.h"
#include "base/bytes.h"
#include "network/node/policy/policy_enforcer.h"
#include "port/sim/world.h"
#include "tests/unit/network/fake_client.h"

namespace coracle::proxy {
namespace {

class PolicyTest : public ::testing::Test, LocalPods, port::PolicyFilter {
 protected:
  void put_policy(std::string_view spec,
                  std::string_view name = "p",
                  std::string_view ns = "shop") {
    client_.put(api::kNetworkPolicy, join({R"({"metadata":{"name":")", name, R"(","namespace":")",
                                           ns, R"("},"spec":)", spec, "}"}));
    world_.run_for(milliseconds(1));
  }
  void put_remote_pod(std::string_view phase) {
    client_.put(api::kPod,
                join({R"({"metadata":{"name":"far","namespace":"other"},"spec":{"nodeName":"there"},
      "status":{"podIPs":[{"ip":"10.42.1.2"}],"phase":")",
                      phase, "\"}}"}));
    world_.run_for(milliseconds(1));
  }
  static std::string wide_policy(int blocks, int ports) {
    std::string text = R"({"ingress":[{"from":[)";
    for (int i = 0; i < blocks; ++i) {
      text += join({i == 0 ? "" : ",", R"({"ipBlock":{"cidr":"10.1.)", std::to_string(i / 256), ".",
                    std::to_string(i % 256), R"(/32"}})"});
    }
    text += R"(],"ports":[)";
    for (int i = 0; i < ports; ++i)
      text += join({i == 0 ? "" : ",", R"({"port":)", std::to_string(1000 + i), "}"});
    return text + "]}]}";
  }
  // The policies that the Pod's ingress chain jumps to, and its last rule.
  std::string jumps_of(std::string_view address) {
    std::string text;
    for (const port::PolicyRule& rule : ruleset_.chains[ruleset_.ingress[*parse_ip(address)]])
      text += rule.action == port::PolicyRule::Action::kDrop ? "drop" : rule.chain + ", ";
    return text;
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
  Result<> source_check_;
  std::vector<LocalPod> pods_ = {{"shop", {}, "v1", {*parse_ip("10.42.0.2")}}};
  api::EventRecorder events_{client_, world_.machine().clock(), world_.machine().random(), {}};
  PolicyEnforcer enforcer_{{client_, client_, *this, world_.machine().clock(), *this, &events_},
                           {"here", {"v"}, {}}};

 private:
  // The API's form of these Pods is not known.
  std::vector<LocalPod> local_pods() const override { return pods_; }
  Result<> apply(port::PolicyRuleset ruleset, bool) override {
    if (refuses_) return fail(Code::kIo, "no memory");
    ruleset_ = std::move(ruleset);
    ++applied_;
    return {};
  }
  Result<> apply(const port::PodSources&) override { return source_check_; }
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

TEST_F(PolicyTest, APodMustWaitWhileItCouldForgeItsAddress) {
  source_check_ = fail(Code::kIo, "not supported");
  EXPECT_TRUE(enforcer_.sync()) << "there is no policy";
  put_policy("{}");
  EXPECT_FALSE(enforcer_.sync());
  EXPECT_NE(enforcer_.problem().find("CONFIG_NF_TABLES_BRIDGE"), std::string::npos);
  EXPECT_EQ(ruleset_.ingress.size(), 1u) << "running Pods stay isolated";
}

TEST_F(PolicyTest, PeersAndPortsAddUpAndDoNotMultiply) {
  put_policy(wide_policy(2000, 2000));
  EXPECT_EQ(jumps_of("10.42.0.2"), "ingress shop/p, drop");
  size_t name_bytes = 0;
  for (const auto& [name, rules] : ruleset_.chains) {
    for (const port::PolicyRule& rule : rules)
      name_bytes += rule.chain.size() + rule.set.size();
  }
  EXPECT_LT(name_bytes, 2000u * 32);
  EXPECT_TRUE(client_.events.empty());
}

TEST_F(PolicyTest, APolicyThatIsTooLargeStillIsolatesAndGetsOneEvent) {
  put_policy(wide_policy(8192, 1));
  EXPECT_EQ(jumps_of("10.42.0.2"), "drop");
  put_policy(wide_policy(1, 1), "small");
  EXPECT_EQ(jumps_of("10.42.0.2"), "ingress shop/small, drop");
  ASSERT_EQ(client_.events.size(), 1u);
  EXPECT_NE(client_.events[0].find("exceeds the limit of 8192 rules"), std::string::npos);
  EXPECT_TRUE(enforcer_.sync()) << "Pods can still start";
}

TEST_F(PolicyTest, ANamespaceCannotUseUpTheRulesOfAnother) {
  pods_.push_back({"zoo", {}, "v2", {*parse_ip("10.42.0.3")}});
  for (const char* name : {"a", "b", "c", "d", "e", "f"})
    put_policy(wide_policy(3000, 1), name);
  put_policy(wide_policy(5000, 1), "p", "zoo");
  EXPECT_EQ(jumps_of("10.42.0.3"), "ingress zoo/p, drop");
  EXPECT_EQ(jumps_of("10.42.0.2"), "ingress shop/a, ingress shop/b, drop");
  ASSERT_FALSE(client_.events.empty());
  EXPECT_NE(client_.events.back().find("namespace's share"), std::string::npos);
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
