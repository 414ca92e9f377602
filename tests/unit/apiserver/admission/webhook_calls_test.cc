// SPDX-License-Identifier: GPL-2.0-or-later
// When webhooks are called, with which version of an object, and what their failures do.
#include "tests/unit/apiserver/other.h"
#include "tests/unit/apiserver/yaml_members.h"

namespace coracle::apiserver {
namespace {

class WebhookCallsTest : public testing::Test, protected Bench {
 protected:
  void add(std::string_view plural,
           std::string_view members,
           std::string_view group = "admissionregistration.k8s.io") {
    const auto made = create(join({"/apis/", group, "/v1/", plural}), members_json(members));
    ASSERT_EQ(made->status, 201) << made->body;
    settle();
  }
  std::string client(std::string_view name) const {
    return join(
        {"clientConfig: {url: '", other.url("/"), name, "', caBundle: ", other.authority(), "}"});
  }
  static std::string rules(std::string_view version, std::string_view resource) {
    return join({"[{operations: ['*'], apiGroups: ['*'], apiVersions: [", version,
                 "], resources: [", resource, "]}]"});
  }
  void hook(std::string_view name,
            const std::string& matched,
            std::string_view more = {},
            std::string_view phase = "mutating") {
    add(join({phase, "webhookconfigurations"}),
        join({"metadata: {name: ", name, "}, webhooks: [{name: ", name,
              ".calls.io, sideEffects: None, admissionReviewVersions: [v1], rules: ", matched, ", ",
              more.starts_with("clientConfig") ? "" : client(name) + ", ", more, "}]"}));
  }
  void answer(std::string_view patch, const char* path = "/a") {
    other.answers = {
        {path, join({R"("allowed":true,"patchType":"JSONPatch","patch":")", base64(patch), "\""})}};
  }
  void define_rafts() {
    const char* served =
        "served: true, schema: {openAPIV3Schema: {type: object, "
        "x-kubernetes-preserve-unknown-fields: true}}";
    add("customresourcedefinitions",
        join({R"(metadata: {name: rafts.calls.io}, spec: {group: calls.io,
        scope: Cluster, names: {plural: rafts, kind: Raft}, versions: [{name: v1, storage: true, )",
              served, "}, {name: v2, storage: false, ", served, "}, {name: v3, storage: false, ",
              served,
              "}], conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], ",
              client("convert"), "}}}"}),
        "apiextensions.k8s.io");
  }
  std::unique_ptr<Answer> create_map() {
    return create(kMaps, R"({"metadata":{"generateName":"m"}})");
  }
  json::Node seen() { return (*tree.parse(other.last))["request"]; }
  std::string calls() {
    std::string all;
    for (const std::string& path : std::exchange(other.asked, {}))
      all += path;
    return all;
  }

  static constexpr std::string_view kRafts = "/apis/calls.io/v1/rafts";
  static constexpr std::string_view kRaft = "/apis/calls.io/v1/rafts/r";
  const std::string raft = members_json("metadata: {name: r}, spec: {seats: 1}");
  const std::string maps = rules("v1", "configmaps");
  Other other{*this};
  json::Tree tree;
};

TEST_F(WebhookCallsTest, BothObjectsAreConvertedForEachWebhookAndAPatchIsConvertedBack) {
  define_rafts();
  hook("a", rules("v2", "rafts"), "matchConditions: [{name: c, expression: request.name == 'r'}]");
  hook("b", rules("v3", "rafts"));
  hook("exact", rules("v2", "rafts"), "matchPolicy: Exact");
  answer(R"([{"op":"add","path":"/spec/benches","value":5}])");
  const auto made = create(kRafts, raft);
  EXPECT_TRUE(has_exactly(made->json()["spec"], "seats: 5"));
  EXPECT_EQ(calls(), "/convert/a/convert/convert/b");
  EXPECT_FALSE(seen()["object"]["metadata"]["resourceVersion"]);
  answer(R"([{"op":"add","path":"/spec/benches","value":6}])");
  EXPECT_EQ(merge(kRaft, "{}")->status, 200);
  EXPECT_TRUE(has_exactly(seen()["object"]["spec"], "benches: 6"));
  EXPECT_TRUE(has_exactly(seen()["oldObject"]["spec"], "benches: 5"));
  EXPECT_EQ(seen()["object"]["metadata"]["resourceVersion"].string(),
            made->json()["metadata"]["resourceVersion"].string());
  EXPECT_TRUE(remove(kRaft)->message().ends_with("not supported for this operation"));
}

TEST_F(WebhookCallsTest, EachPolicySeesTheVersionThatItNamesOnce) {
  define_rafts();
  for (const std::string version : {"v1", "v2", "v3"}) {
    add("validatingadmissionpolicies",
        join({"metadata: {name: ", version,
              "}, spec: {matchConstraints: {resourceRules: ", rules(version, "rafts"), R"x(},
        validations: [{expression: 'false', messageExpression: "request.kind.version +
          [oldObject, object].map(o, o == null ? ' -' : ' ' + string(o.spec.)x",
              version == "v1" ? "seats" : "benches", R"x()
          + (has(o.metadata.resourceVersion) ? 'v' : '')).join('')"}]})x"}));
    add("validatingadmissionpolicybindings",
        join({"metadata: {name: ", version,
              "}, spec: {validationActions: [Warn], policyName: ", version, "}"}));
  }
  const auto expect = [&](const Answer& result, const std::string& objects) {
    std::multiset<std::string> warnings;
    for (const auto& [header, value] : result.headers) {
      if (header == "warning")
        warnings.insert(std::string(split(split(value, ':').back(), '"')[0]));
    }
    EXPECT_EQ(warnings, (std::multiset{" v1 " + objects, " v2 " + objects, " v3 " + objects}));
    EXPECT_EQ(calls(), "/convert/convert");
  };
  expect(*create(kRafts, raft), "- 1");
  expect(*merge(kRaft, R"({"spec":{"seats":2}})"), "1v 2v");
  expect(*remove(kRaft), "2v -");
}

TEST_F(WebhookCallsTest, ABadAnswerFailsTheRequestAndIsCounted) {
  hook("a", maps);
  hook("b", maps, "", "validating");
  for (const char* patch : {"{", R"([{"op":"remove","path":"/absent"}])"}) {
    answer(patch);
    EXPECT_EQ(create_map()->status, 500);
    EXPECT_EQ(seen()["uid"].string().size(), 36u);
  }
  answer("[]", "/b");
  EXPECT_TRUE(create_map()->message().ends_with("may not return response.patch"));
  other.page = "{}";
  EXPECT_TRUE(create_map()->message().ends_with("webhook response was absent"));
  EXPECT_NE(get("/metrics")->body.find(R"(calling_webhook_error",name="b.calls.io")"),
            std::string::npos);
}

TEST_F(WebhookCallsTest, AnIgnoredFailureIsCountedAndOnlyARealChangeRepeatsTheCall) {
  hook("a", maps, "failurePolicy: Ignore, reinvocationPolicy: IfNeeded");
  hook("b", maps);
  for (const std::string operation :
       {R"("/kind","value":"ConfigMap")", R"("/immutable","value":true)"}) {
    answer(R"([{"op":"add","path":)" + operation + "}]", "/b");
    other.answers.emplace_back("/a", "malformed");
    EXPECT_EQ(create_map()->status, 201);
  }
  EXPECT_EQ(calls(), "/a/b/a/b/a");
  EXPECT_NE(get("/metrics")->body.find(R"(fail_open_count{name="a.calls.io")"), std::string::npos);
}

TEST_F(WebhookCallsTest, ABrokenWebhookBlocksAllButItsOwnRepair) {
  const std::string broken = "matchConditions: [{name: c, expression: object.absent == 1}]";
  hook("c", maps, broken + ", failurePolicy: Ignore");
  EXPECT_EQ(create_map()->status, 201);
  EXPECT_NE(get("/metrics")->body.find(R"(fail_open_count{name="c.calls.io")"), std::string::npos);
  hook("b", rules("v1", "'*'"), "clientConfig: {service: {namespace: default, name: absent}}");
  EXPECT_EQ(create_map()->status, 500);
  hook("a", maps, broken);
  EXPECT_EQ(create_map()->status, 403);
}

TEST_F(WebhookCallsTest, ReviewsAreSentUnderTheirOwnResource) {
  hook("a", rules("v1", "tokenreviews"), "", "validating");
  create("/apis/authentication.k8s.io/v1/tokenreviews", R"({"spec":{"token":"t"}})");
  ASSERT_EQ(calls(), "/a");
  EXPECT_EQ(seen()["kind"]["kind"].string(), "TokenReview");
}

TEST_F(WebhookCallsTest, AnApplyShowsItsStatusAndKeepsTheNameInItsUrl) {
  hook("a", rules("v1", "resourcequotas"));
  answer(R"([{"op":"add","path":"/metadata/name","value":"other"}])");
  const auto made = call(
      {"PATCH", "/api/v1/namespaces/default/resourcequotas/q?fieldManager=m",
       "{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, status: {used: {pods: '1'}}}",
       "application/apply-patch+yaml"});
  EXPECT_EQ(made->json()["metadata"]["name"].string(), "q") << made->body;
  EXPECT_TRUE(has_exactly(seen()["object"]["status"], "used: {pods: '1'}"));
}

TEST_F(WebhookCallsTest, APatchSeesBuiltInAdmissionAndStaysWithinItsSubresource) {
  hook("a", rules("v1", "pods, pods/resize"));
  create(kPods, pod("p"));
  EXPECT_EQ(seen()["object"]["spec"]["serviceAccountName"].string(), "default");
  answer(R"([{"op":"add","path":"/spec/containers/0/image","value":"other"}])");
  EXPECT_EQ(merge(join({kPods, "/p/resize"}), "{}")
                ->json()["spec"]["containers"]
                .first()["image"]
                .string(),
            "busybox");
}

TEST_F(WebhookCallsTest, TheNextWebhookSeesAPatchedScaleAndOnlyMutatingOnesItsManagers) {
  add("namespaces/default/replicasets", R"(metadata: {name: r}, spec: {replicas: 1,
      selector: {matchLabels: {a: b}},
      template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}})",
      "apps");
  hook("a", rules("v1", "replicasets/scale"));
  answer(R"([{"op":"add","path":"/spec/replicas","value":7}])");
  for (const std::string_view phase : {"mutating", "validating"}) {
    hook("b", rules("v1", "replicasets/scale"), "", phase);
    merge("/apis/apps/v1/namespaces/default/replicasets/r/scale", R"({"spec":{"replicas":2}})");
    EXPECT_TRUE(has_exactly(seen()["object"]["spec"], "replicas: 7"));
    for (const char* which : {"object", "oldObject"})
      EXPECT_EQ(seen()[which]["metadata"]["managedFields"].is_array(), phase == "mutating");
  }
}

}  // namespace
}  // namespace coracle::apiserver
