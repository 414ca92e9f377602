// SPDX-License-Identifier: GPL-2.0-or-later
// MutatingAdmissionPolicies: what they do to objects.
#include <gtest/gtest.h>

#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

// `mutations`: JSON; single quotes inside of expressions.
int put_into_force(Bench& bench,
                   std::string_view name,
                   std::string_view mutations,
                   std::string_view more = R"("reinvocationPolicy":"Never")") {
  const std::string root = "/apis/admissionregistration.k8s.io/v1/";
  const std::string policy = join(
      {R"({"metadata":{"name":")", name,
       R"("},"spec":{"matchConstraints":{"resourceRules":[{"apiGroups":["*"],"apiVersions":["*"],)"
       R"("operations":["CREATE","UPDATE"],"resources":["configmaps","pods"]}]},"mutations":)",
       mutations, ",", more, "}}"});
  const int status = bench.create(root + "mutatingadmissionpolicies", policy)->status;
  bench.create(
      root + "mutatingadmissionpolicybindings",
      join({R"({"metadata":{"name":")", name, R"("},"spec":{"policyName":")", name, R"("}})"}));
  bench.settle();
  return status;
}

std::string patch(std::string_view expression) {
  return join({R"([{"patchType":"JSONPatch","jsonPatch":{"expression":")", expression, "\"}}]"});
}

std::string merge(std::string_view expression) {
  return join({R"([{"patchType":"ApplyConfiguration","applyConfiguration":{"expression":")",
               expression, "\"}}]"});
}

TEST(MutatingPolicies, PatchAndMerge) {
  Bench bench;
  ASSERT_EQ(put_into_force(
                bench, "a",
                patch("[JSONPatch{op: 'add', path: '/metadata/labels/' + "
                      "jsonpatch.escapeKey('example.com/by'), value: request.userInfo.username}]")),
            201);
  ASSERT_EQ(put_into_force(bench, "b",
                           merge("Object{metadata: Object.metadata{annotations: {'seen': "
                                 "object.metadata.labels['example.com/by']}}}")),
            201);
  auto made = bench.create(kMaps, config_map("one", "1", R"({"a":"b"})"));
  ASSERT_EQ(made->status, 201) << made->body;
  EXPECT_EQ(made->json()["metadata"]["labels"]["example.com/by"].string(), "admin");
  EXPECT_EQ(made->json()["metadata"]["annotations"]["seen"].string(), "admin");
}

TEST(MutatingPolicies, MergeListsByTheirKeys) {
  Bench bench;
  ASSERT_EQ(put_into_force(bench, "a",
                           merge("Object{spec: Object.spec{containers: object.spec.containers.map("
                                 "c, Object.spec.containers{name: c.name, env: "
                                 "[Object.spec.containers.env{name: 'A', value: 'b'}]})}}")),
            201);
  auto made = bench.create(kPods, pod("one"));
  ASSERT_EQ(made->status, 201) << made->body;
  const json::Node container = made->json()["spec"]["containers"].at(0);
  EXPECT_EQ(container["image"].string(), "busybox");
  EXPECT_EQ(json::write(container["env"]), R"([{"name":"A","value":"b"}])");
}

TEST(MutatingPolicies, AreAskedAgainIfTheyWant) {
  Bench bench;
  const auto count = [](std::string_view key) {
    return merge(join({"Object{data: {'", key, "': string(size(object.data) + 1)}}"}));
  };
  put_into_force(bench, "a", count("a"), R"("reinvocationPolicy":"IfNeeded")");
  put_into_force(bench, "b", count("b"));
  auto made = bench.create(kMaps, config_map("one"));
  EXPECT_EQ(json::write(made->json()["data"]), R"({"v":"1","a":"4","b":"3"})") << made->body;
}

// Upstream's dispatcher asks again whoever wants it after any change, their own among them
// (apiserver pkg/admission/plugin/policy/mutating/dispatcher.go).
TEST(MutatingPolicies, AreAskedOnceUnlessTheyWant) {
  Bench bench;
  const std::string more = merge("Object{data: {'v': string(int(object.data.v) + 2)}}");
  put_into_force(bench, "a", more);
  EXPECT_EQ(bench.create(kMaps, config_map("one"))->json()["data"]["v"].string(), "3");
  bench.merge("/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicies/a",
              R"({"spec":{"reinvocationPolicy":"IfNeeded"}})");
  EXPECT_EQ(bench.create(kMaps, config_map("two"))->json()["data"]["v"].string(), "5");
}

// Who did not care for the object at first does not hear of it again, even if it would care now.
TEST(MutatingPolicies, AreAskedAgainOnlyIfTheyWereAskedBefore) {
  Bench bench;
  put_into_force(bench, "a", merge("Object{data: {'late': 'x'}}"),
                 R"("reinvocationPolicy":"IfNeeded","matchConditions":[{"name":"m",)"
                 R"("expression":"'early' in object.data"}])");
  put_into_force(bench, "b", merge("Object{data: {'early': 'x'}}"));
  auto made = bench.create(kMaps, config_map("one"));
  EXPECT_EQ(json::write(made->json()["data"]), R"({"v":"1","early":"x"})") << made->body;
}

TEST(MutatingPolicies, ThatFailRefuseOrAreIgnored) {
  Bench bench;
  put_into_force(bench, "a", merge("Object{data: {'x': object.data.none}}"));
  auto refused = bench.create(kMaps, config_map("one"));
  EXPECT_EQ(refused->status, 422);
  EXPECT_NE(refused->message().find("policy 'a' with binding 'a' denied request: expression"),
            std::string::npos)
      << refused->body;
  bench.merge("/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicies/a",
              R"({"spec":{"failurePolicy":"Ignore"}})");
  EXPECT_EQ(bench.create(kMaps, config_map("one"))->status, 201);
  put_into_force(bench, "b", merge("Object{spec: Object.spec{nodeSelector: {'a': 'b'}}}"));
  refused = bench.create(kPods, pod("one"));
  EXPECT_NE(refused->message().find("may not mutate atomic arrays, maps or structs"),
            std::string::npos)
      << refused->body;
  EXPECT_TRUE(bench.create(kMaps, config_map("two"))
                  ->message()
                  .ends_with(".spec: field not declared in schema"));
  bench.remove("/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicybindings/b");
  // A patch whose test fails changes nothing.
  put_into_force(bench, "c",
                 patch("[JSONPatch{op: 'add', path: '/data/y', value: 'z'}, JSONPatch{op: 'test', "
                       "path: '/data/v', value: 'no'}]"));
  auto made = bench.create(kMaps, config_map("two"));
  EXPECT_EQ(json::write(made->json()["data"]), R"({"v":"1"})") << made->body;
}

TEST(ValidatingPolicies, SeeTheRequestAsWebhooksDo) {
  Bench bench;
  const std::string root = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic";
  auto made = bench.create(
      root + "ies",
      R"x({"metadata":{"name":"p"},"spec":{"matchConstraints":{"resourceRules":[{"apiGroups":[""],)x"
      R"x("apiVersions":["v1"],"operations":["CREATE"],"resources":["configmaps","pods/eviction"]}]},)x"
      R"x("validations":[{"expression":"false","messageExpression":"request.options.kind + ' ' + )x"
      R"x(object.kind + ' ' + string(has(request.subResource) || has(request.userInfo.uid))"}]}})x");
  ASSERT_EQ(made->status, 201) << made->body;
  bench.create(
      root + "ybindings",
      R"({"metadata":{"name":"p"},"spec":{"policyName":"p","validationActions":["Deny"]}})");
  bench.create(kPods, pod("a"));
  bench.settle();
  auto map = bench.create(kMaps, config_map("a"));
  EXPECT_TRUE(map->message().ends_with("CreateOptions ConfigMap false")) << map->body;
  auto evicted = bench.create(join({kPods, "/a/eviction"}), R"({"kind":"Eviction"})");
  EXPECT_TRUE(evicted->message().ends_with("CreateOptions Eviction true")) << evicted->body;
}

}  // namespace
}  // namespace coracle::apiserver
