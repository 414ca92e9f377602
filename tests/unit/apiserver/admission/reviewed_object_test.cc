// SPDX-License-Identifier: GPL-2.0-or-later
// What webhooks and policies see of a request, and what their patches do. tests/beside/admission.py
// compares the same with kube-apiserver.
#include <gtest/gtest.h>

#include "tests/unit/apiserver/other.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kRegistration = "/apis/admissionregistration.k8s.io/v1/";
constexpr std::string_view kOnePod = "/api/v1/namespaces/default/pods/one";
constexpr std::string_view kEviction = R"({"metadata":{"name":"one"}})";

class Reviews : public testing::Test {
 protected:
  void configure(std::string_view phase, std::string_view resource, std::string client = {}) {
    if (client.empty()) client = join({R"("url":")", other.url("/"), "\""});
    const std::string body = join(
        {R"({"metadata":{"name":"a"},"webhooks":[{"name":"a.example.com","clientConfig":{)", client,
         R"(,"caBundle":")", other.authority(),
         R"("},"rules":[{"operations":["*"],"apiGroups":["*"],"apiVersions":["*"],"resources":[")",
         resource, R"("]}],"sideEffects":"None","admissionReviewVersions":["v1"]}]})"});
    ASSERT_EQ(bench.create(join({kRegistration, phase, "webhookconfigurations"}), body)->status,
              201);
    bench.settle();
  }
  void answer_with(std::string_view path, std::string_view value) {
    const std::string patch =
        join({R"([{"op":"add","path":")", path, R"(","value":)", value, "}]"});
    other.answers = {
        {"/", join({R"("allowed":true,"patchType":"JSONPatch","patch":")", base64(patch), "\""})}};
  }
  void create_pod() {
    bench.create("/api/v1/namespaces/default/serviceaccounts",
                 R"({"metadata":{"name":"default"}})");
    ASSERT_EQ(bench.create(kPods, pod("one"))->status, 201);
  }
  std::unique_ptr<Answer> post(std::string_view subresource, std::string_view body) {
    return bench.create(join({kOnePod, subresource}), body);
  }
  json::Node seen() { return (*tree.parse(other.last))["request"]; }

  Bench bench;
  Other other{bench};
  json::Tree tree;
};

TEST_F(Reviews, ShowTheObjectAsItWasSent) {
  create_pod();
  configure("mutating", "pods");
  answer_with("/status/reason", R"("patched")");
  auto written = bench.merge(kOnePod, R"({"status":{"message":"sent"}})");
  ASSERT_EQ(written->status, 200) << written->body;
  EXPECT_EQ(seen()["object"]["status"]["message"].string(), "sent");
  EXPECT_EQ(seen()["object"]["metadata"]["managedFields"].size(), 1u);
  EXPECT_FALSE(written->json()["status"]["message"]);
  EXPECT_FALSE(written->json()["status"]["reason"]);
  EXPECT_EQ(bench.create(kPods, pod("two"))->status, 201);  // a new one has a status to add to
}

TEST_F(Reviews, ShowAPutWithoutTheStoredIdentity) {
  bench.create(kMaps, config_map("one"));
  configure("mutating", "configmaps");
  const std::string path = join({kMaps, "/one"});
  const std::string body = config_map("one", "2");
  EXPECT_EQ(bench.call({.method = "PUT", .path = path, .body = body})->status, 200);
  EXPECT_FALSE(seen()["object"]["metadata"]["uid"]);
  EXPECT_FALSE(seen()["object"]["metadata"]["resourceVersion"]);
  EXPECT_TRUE(seen()["userInfo"]["extra"]["authentication.kubernetes.io/credential-id"]);
  EXPECT_EQ(bench.remove(kMaps)->status, 200);
  EXPECT_FALSE(seen()["name"]);
  EXPECT_EQ(seen()["oldObject"]["metadata"]["name"].string(), "one");
}

TEST_F(Reviews, TakeOnlyValidPatchesOfMetadata) {
  configure("mutating", "configmaps");
  answer_with("/metadata/namespace", R"("kube-system")");
  EXPECT_EQ(bench.create(kMaps, config_map("one"))->status, 400);
  answer_with("/metadata/managedFields/0/manager", R"("hook")");
  auto renamed = bench.create(kMaps, config_map("one"));
  EXPECT_EQ(renamed->json()["metadata"]["managedFields"].first()["manager"].string(), "hook");
  answer_with("/metadata/managedFields/0/operation", R"("Other")");
  auto kept = bench.create(kMaps, config_map("two"));
  EXPECT_EQ(kept->json()["metadata"]["managedFields"].first()["operation"].string(), "Update");
  EXPECT_NE(kept->header("warning").find("invalid state"), std::string_view::npos);
  answer_with("/metadata/uid", R"("other")");
  EXPECT_EQ(bench.merge(join({kMaps, "/one"}), "{}")->status, 422);
}

TEST_F(Reviews, TakePatchesOfBindingsEvictionsAndOptions) {
  create_pod();
  configure("mutating", "pods/*");
  answer_with("/target/name", R"("chosen")");
  EXPECT_EQ(post("/binding", R"({"metadata":{"name":"one"},"target":{"name":"asked"}})")->status,
            201);
  EXPECT_EQ(bench.get(kOnePod)->json()["spec"]["nodeName"].string(), "chosen");
  answer_with("/container", R"("a&b")");
  EXPECT_EQ(post("/exec?command=ls&stdin=yes", "")->message(),
            "container a&b is not valid for pod one");
  EXPECT_TRUE(seen()["object"]["stdin"].boolean());
  answer_with("/deleteOptions", R"({"gracePeriodSeconds":77})");
  EXPECT_EQ(post("/eviction", kEviction)->status, 201);
  EXPECT_EQ(bench.get(kOnePod)->json()["metadata"]["deletionGracePeriodSeconds"].integer(), 77);
}

TEST_F(Reviews, TakePatchesOfScalesAndTokenRequests) {
  create_pod();
  const std::string controllers = "/api/v1/namespaces/default/replicationcontrollers";
  bench.create(controllers,
               R"({"metadata":{"name":"one"},"spec":{"template":{"metadata":)"
               R"({"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}})");
  configure("mutating", "*/*");
  answer_with("/spec/replicas", "7");
  auto scaled = bench.merge(controllers + "/one/scale", R"({"spec":{"replicas":2}})");
  EXPECT_EQ(scaled->json()["spec"]["replicas"].integer(), 7) << scaled->body;
  answer_with("/spec/expirationSeconds", "700");
  auto token = bench.create("/api/v1/namespaces/default/serviceaccounts/default/token", "{}");
  EXPECT_EQ(seen()["object"]["spec"]["expirationSeconds"].integer(), 3600);
  EXPECT_EQ(token->json()["spec"]["expirationSeconds"].integer(), 700) << token->body;
}

TEST_F(Reviews, IncludeAnEvictionThatABudgetRefuses) {
  create_pod();
  bench.merge(join({kOnePod, "/status"}), R"({"status":{"phase":"Running"}})");
  bench.create("/apis/policy/v1/namespaces/default/poddisruptionbudgets",
               R"({"metadata":{"name":"all"},"spec":{"selector":{},"maxUnavailable":0}})");
  configure("validating", "pods/eviction");
  EXPECT_EQ(post("/eviction", kEviction)->status, 429);
  ASSERT_EQ(other.asked.size(), 1u);
  EXPECT_EQ(seen()["object"]["kind"].string(), "Eviction");
}

TEST_F(Reviews, ShowPoliciesOnlyAPartOfTheNamespace) {
  bench.create(
      join({kRegistration, "validatingadmissionpolicies"}),
      R"({"metadata":{"name":"p"},"spec":{"matchConstraints":{"resourceRules":[{)"
      R"("apiGroups":[""],"apiVersions":["v1"],"operations":["CREATE"],"resources":)"
      R"(["configmaps"]}]},"validations":[{"expression":"size('\u0000') == 0",)"
      R"json("messageExpression":"dyn(namespaceObject).map(k, k).sort().join(' ')"}]}})json");
  bench.create(
      join({kRegistration, "validatingadmissionpolicybindings"}),
      R"({"metadata":{"name":"p"},"spec":{"policyName":"p","validationActions":["Deny"]}})");
  bench.settle();
  auto refused = bench.create(kMaps, config_map("one"));
  EXPECT_TRUE(refused->message().ends_with("denied request: metadata spec status"))
      << refused->body;
}

// 192.0.2.1 is no machine of the simulation.
TEST_F(Reviews, ReachAnotherEndpointIfOneIsDead) {
  bench.create("/api/v1/namespaces/default/services",
               R"({"metadata":{"name":"hook"},"spec":{"ports":[{"port":443}]}})");
  bench.create(
      "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
      join({R"({"metadata":{"name":"hook","labels":{"kubernetes.io/service-name":"hook"}},)"
            R"("addressType":"IPv4","ports":[{"name":"","port":9443}],"endpoints":[)"
            R"({"addresses":["192.0.2.1"]},{"addresses":[")",
            bench.machine.address(), R"("]}]})"}));
  configure("validating", "configmaps", R"("service":{"namespace":"default","name":"hook"})");
  for (int round = 0; round < 20; ++round) {
    auto made = bench.create(kMaps, config_map(join({"m", std::to_string(round)})));
    ASSERT_EQ(made->status, 201) << made->body;
    bench.world.run_for(seconds(61));  // the failure is forgotten
  }
  EXPECT_EQ(other.asked.size(), 20u);
}

}  // namespace
}  // namespace coracle::apiserver
