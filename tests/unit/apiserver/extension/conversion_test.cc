// SPDX-License-Identifier: GPL-2.0-or-later
// Versions of a custom resource that a webhook turns into each other.
#include <gtest/gtest.h>

#include "tests/unit/apiserver/other.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kDefinitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
constexpr std::string_view kNew = "/apis/sea.example.com/v1/namespaces/default/boats";
constexpr std::string_view kOld = "/apis/sea.example.com/v1beta1/namespaces/default/boats";

std::string version(std::string_view name, std::string_view field, bool stored) {
  return join({R"({"name":")", name, R"(","served":true,"storage":)", stored ? "true" : "false",
               R"(,"schema":{"openAPIV3Schema":{"type":"object","properties":{"spec":{)"
               R"("type":"object","properties":{")",
               field, R"(":{"type":"integer"}}}}}}})"});
}

void define(Bench& bench, const Other& other) {
  const std::string body =
      join({R"({"metadata":{"name":"boats.sea.example.com"},"spec":{"group":"sea.example.com",)"
            R"("scope":"Namespaced","names":{"plural":"boats","kind":"Boat"},"versions":[)",
            version("v1", "seats", true), ",", version("v1beta1", "benches", false),
            R"(],"conversion":{"strategy":"Webhook","webhook":{"conversionReviewVersions":["v1"],)"
            R"("clientConfig":{"url":")",
            other.url("/convert"), R"(","caBundle":")", other.authority(), R"("}}}}})"});
  EXPECT_EQ(bench.create(kDefinitions, body)->status, 201);
  bench.settle();
}

std::string boat(std::string_view name, std::string_view spec) {
  return join({R"({"metadata":{"name":")", name, R"("},"spec":)", spec, "}"});
}

TEST(Conversion, StandsBetweenWhatIsStoredAndWhatIsSpoken) {
  Bench bench;
  Other other(bench);
  define(bench, other);
  EXPECT_EQ(bench.create(kNew, boat("a", R"({"seats":2})"))->status, 201);
  EXPECT_TRUE(other.asked.empty());
  auto made = bench.create(kOld, boat("b", R"({"benches":3})"));
  EXPECT_EQ(made->status, 201) << made->body;
  EXPECT_EQ(json::write(made->json()["spec"]), R"({"benches":3})");
  EXPECT_EQ(json::write(bench.get(join({kNew, "/b"}))->json()["spec"]), R"({"seats":3})");
  other.asked.clear();
  auto list = bench.get(kOld);
  EXPECT_EQ(list->json()["items"].size(), 2u) << list->body;
  EXPECT_EQ(list->json()["items"].at(0)["spec"]["benches"].integer(), 2);
  EXPECT_EQ(other.asked.size(), 1u);
  auto patched = bench.merge(join({kOld, "/a"}), R"({"spec":{"benches":5}})");
  EXPECT_EQ(patched->json()["spec"]["benches"].integer(), 5) << patched->body;
  EXPECT_EQ(bench.get(join({kNew, "/a"}))->json()["spec"]["seats"].integer(), 5);
  EXPECT_EQ(bench.remove(join({kOld, "/a"}))->status, 200);
  EXPECT_EQ(bench.get(join({kNew, "/a"}))->status, 404);
}

TEST(Conversion, IsDoneOnceForAllWhoWatch) {
  Bench bench;
  Other other(bench);
  define(bench, other);
  bench.create(kNew, boat("a", R"({"seats":1})"));
  std::vector<std::unique_ptr<Answer>> watches;
  for (int number = 0; number < 20; ++number)
    watches.push_back(bench.begin({.path = join({kOld, "?watch=1&resourceVersion=0"})}));
  bench.settle();
  other.asked.clear();
  for (const char* seats : {"2", "3", "4"})
    bench.merge(join({kNew, "/a"}), join({R"({"spec":{"seats":)", seats, "}}"}));
  bench.world.run_for(seconds(2));
  EXPECT_EQ(other.asked.size(), 3u);
  for (const auto& watch : watches) {
    size_t at = 0;
    for (const char* event : {R"("ADDED")", R"("benches":1)", R"("MODIFIED")", R"("benches":2)",
                              R"("benches":3)", R"("benches":4)"}) {
      at = watch->body.find(event, at);
      ASSERT_NE(at, std::string::npos) << event << " in " << watch->body;
    }
    EXPECT_FALSE(watch->finished);
  }
}

TEST(Conversion, ComesBeforeTheFieldSelectorOfADeleteCollection) {
  Bench bench;
  Other other(bench);
  define(bench, other);
  bench.call(
      {.method = "PATCH",
       .path = join({kDefinitions, "/boats.sea.example.com"}),
       .body =
           R"([{"op":"test","path":"/spec/versions/1/name","value":"v1beta1"},{"op":"add",)"
           R"("path":"/spec/versions/1/selectableFields","value":[{"jsonPath":".spec.benches"}]}])",
       .type = "application/json-patch+json"});
  bench.create(kNew, boat("a", R"({"seats":1})"));
  bench.create(kNew, boat("b", R"({"seats":2})"));
  auto swept = bench.remove(join({kOld, "?fieldSelector=spec.benches%3D2"}));
  EXPECT_EQ(swept->status, 200) << swept->body;
  EXPECT_EQ(bench.get(join({kNew, "/a"}))->status, 200);
  EXPECT_EQ(bench.get(join({kNew, "/b"}))->status, 404);
}

TEST(Conversion, ThatFailsIsToldAsUpstreamDoes) {
  Bench bench;
  Other other(bench);
  define(bench, other);
  bench.create(kNew, boat("a", R"({"seats":1})"));
  const std::string who = "conversion webhook for sea.example.com/v1, Kind=Boat ";
  other.page = R"({"kind":"ConversionReview","apiVersion":"apiextensions.k8s.io/v1"})";
  EXPECT_EQ(bench.get(join({kOld, "/a"}))->message(), who + "failed: no response provided");
  EXPECT_EQ(bench.get(kOld)->status, 500);
  auto watch = bench.begin({.path = join({kOld, "?watch=1&resourceVersion=0"})});
  bench.settle();
  EXPECT_NE(watch->body.find(R"("type":"ERROR")"), std::string::npos) << watch->body;
  EXPECT_TRUE(watch->finished);
  EXPECT_EQ(bench.create(kOld, boat("b", R"({"benches":3})"))->status, 500);
  EXPECT_EQ(bench.get(join({kNew, "/b"}))->status, 404);
}

TEST(Conversion, WaitsForItsTurnWhereManyAreAsked) {
  Bench bench;
  Other other(bench);
  define(bench, other);
  bench.create(kNew, boat("a", R"({"seats":1})"));
  other.asked.clear();
  std::vector<std::unique_ptr<Answer>> answers;
  // As many as are let in: each needs the webhook before it is read.
  for (int number = 0; number < 48; ++number)
    answers.push_back(bench.begin({.path = join({kOld, "/a"})}));
  bench.world.run_for(seconds(5));
  for (const auto& answer : answers)
    EXPECT_EQ(answer->status, 200) << answer->body;
  EXPECT_EQ(other.asked.size(), 48u);
}

TEST(Conversion, ServesPoliciesThatKnowAnotherVersion) {
  Bench bench;
  Other other(bench);
  define(bench, other);
  const std::string root = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic";
  bench.create(join({root, "ies"}),
               R"({"metadata":{"name":"small"},"spec":{"matchConstraints":{"resourceRules":[{)"
               R"("apiGroups":["sea.example.com"],"apiVersions":["v1"],"operations":["*"],)"
               R"("resources":["boats"]}]},"validations":[{"expression":)"
               R"("(object == null ? oldObject : object).spec.seats < 5","message":"too big"}]}})");
  bench.create(join({root, "ybindings"}),
               R"({"metadata":{"name":"small"},"spec":{"policyName":"small",)"
               R"("validationActions":["Deny"]}})");
  bench.settle();
  EXPECT_EQ(bench.create(kOld, boat("a", R"({"benches":3})"))->status, 201);
  auto refused = bench.create(kOld, boat("b", R"({"benches":7})"));
  EXPECT_EQ(refused->status, 422);
  EXPECT_NE(refused->message().find("too big"), std::string::npos) << refused->body;
  EXPECT_EQ(bench.create(kNew, boat("b", R"({"seats":7})"))->status, 422);
  EXPECT_EQ(bench.merge(join({kOld, "/a"}), R"({"spec":{"benches":9}})")->status, 422);
  EXPECT_EQ(bench.remove(join({kOld, "/a"}))->status, 200);
}

TEST(Conversion, ServesWebhooksThatKnowAnotherVersion) {
  Bench bench;
  Other other(bench);
  define(bench, other);
  other.answers = {
      {"/sail", join({R"("allowed":true,"patchType":"JSONPatch","patch":")",
                      base64(R"([{"op":"replace","path":"/spec/seats","value":9}])"), "\""})}};
  const std::string body =
      join({R"({"metadata":{"name":"sail"},"webhooks":[{"name":"sail.example.com","clientConfig":{)"
            R"("url":")",
            other.url("/sail"), R"(","caBundle":")", other.authority(),
            R"("},"rules":[{"operations":["CREATE"],"apiGroups":["sea.example.com"],)"
            R"("apiVersions":["v1"],"resources":["boats"]}],"sideEffects":"None",)"
            R"("admissionReviewVersions":["v1"]}]})"});
  bench.create("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", body);
  bench.settle();
  auto made = bench.create(kOld, boat("a", R"({"benches":3})"));
  EXPECT_EQ(made->json()["spec"]["benches"].integer(), 9) << made->body;
}

std::unique_ptr<Answer> apply(Bench& bench,
                              std::string_view collection,
                              std::string_view name,
                              std::string_view manager,
                              std::string_view spec) {
  const std::string_view version = collection == kOld ? "v1beta1" : "v1";
  return bench.call(
      {.method = "PATCH",
       .path = join({collection, "/", name, "?fieldManager=", manager}),
       .body = join({R"({"apiVersion":"sea.example.com/)", version,
                     R"(","kind":"Boat","metadata":{"name":")", name, R"("},"spec":)", spec, "}"}),
       .type = "application/apply-patch+yaml"});
}

TEST(Conversion, LeavesEachFieldToItsOwnerInEveryVersion) {
  Bench bench;
  Other other(bench);
  define(bench, other);
  EXPECT_EQ(apply(bench, kOld, "a", "one", R"({"benches":3})")->status, 201);
  auto refused = apply(bench, kNew, "a", "two", R"({"seats":5})");
  EXPECT_EQ(refused->status, 409);
  EXPECT_EQ(refused->message(), "Apply failed with 1 conflict: conflict with \"one\": .spec.seats");
  // The same value is shared, and the other's entry stays as it was noted.
  auto shared = apply(bench, kNew, "a", "two", R"({"seats":3})");
  EXPECT_EQ(shared->status, 200) << shared->body;
  EXPECT_EQ(shared->json()["metadata"]["managedFields"].size(), 2u) << shared->body;
  EXPECT_NE(shared->body.find("f:benches"), std::string::npos) << shared->body;
  // An update takes the field away from both.
  auto updated = bench.merge(join({kNew, "/a"}), R"({"spec":{"seats":4}})");
  EXPECT_EQ(updated->body.find("f:benches"), std::string::npos) << updated->body;
  // Who no longer applies a field takes it along, whatever it was called.
  EXPECT_EQ(apply(bench, kOld, "b", "one", R"({"benches":3})")->status, 201);
  auto pruned = apply(bench, kNew, "b", "one", "{}");
  EXPECT_EQ(pruned->status, 200) << pruned->body;
  EXPECT_FALSE(pruned->json()["spec"]["seats"]) << pruned->body;
}

}  // namespace
}  // namespace coracle::apiserver
