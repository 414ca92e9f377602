// SPDX-License-Identifier: GPL-2.0-or-later
// CustomResourceDefinitions: from the definition to objects, columns, versions, and their end.
#include <ctime>

#include <gtest/gtest.h>

#include "api/crd/custom_kinds.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kDefinitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
constexpr std::string_view kBoats = "/apis/sea.example.com/v1/namespaces/default/boats";

std::string definition(std::string_view more = {}) {
  return join(
      {R"({"metadata":{"name":"boats.sea.example.com"},"spec":{"group":"sea.example.com",)"
       R"("scope":"Namespaced","names":{"plural":"boats","kind":"Boat","shortNames":["bt"]},)"
       R"("versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{)"
       R"("type":"object","properties":{"spec":{"type":"object","required":["seats"],)"
       R"("properties":{"seats":{"type":"integer","minimum":1},"color":{"type":"string",)"
       R"("default":"red","enum":["red","blue"]},"port":{"x-kubernetes-int-or-string":true},)"
       R"("free":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}},)"
       R"("status":{"type":"object","properties":{"crew":{"type":"integer"},)"
       R"("conditions":{"type":"array","x-kubernetes-list-type":"map",)"
       R"("x-kubernetes-list-map-keys":["type"],"items":{"type":"object","required":["type"],)"
       R"("properties":{)"
       R"("type":{"type":"string"},"status":{"type":"string"}}}}}}}}},)"
       R"("subresources":{"status":{},"scale":{"specReplicasPath":".spec.seats",)"
       R"("statusReplicasPath":".status.crew"}},"additionalPrinterColumns":[)"
       R"({"name":"Seats","type":"integer","jsonPath":".spec.seats"},)"
       R"({"name":"Ready","type":"string",)"
       R"("jsonPath":".status.conditions[?(@.type==\"Ready\")].status"}]})",
       more, "]}}"});
}

std::string boat(std::string_view name, std::string_view spec) {
  return join({R"({"kind":"Boat","apiVersion":"sea.example.com/v1","metadata":{"name":")", name,
               R"("},"spec":)", spec, "}"});
}

TEST(Custom, ServesWhatADefinitionDeclares) {
  Bench bench;
  EXPECT_EQ(bench.get(kBoats)->status, 404);
  auto made = bench.create(kDefinitions, definition());
  ASSERT_EQ(made->status, 201) << made->body;
  EXPECT_EQ(made->json()["status"]["conditions"].at(1)["type"].string(), "Established");
  EXPECT_EQ(made->json()["status"]["conditions"].at(1)["status"].string(), "True");
  EXPECT_EQ(made->json()["status"]["storedVersions"].first().string(), "v1");
  auto list = bench.get("/apis/sea.example.com/v1");
  EXPECT_EQ(list->status, 200);
  EXPECT_NE(list->body.find(R"("boats/scale")"), std::string::npos) << list->body;
  auto groups = bench.get("/apis");
  EXPECT_NE(groups->body.find("sea.example.com"), std::string::npos);

  auto one = bench.create(kBoats, boat("a", R"({"seats":2,"port":"http","free":{"x":{"y":1}}})"));
  ASSERT_EQ(one->status, 201) << one->body;
  EXPECT_EQ(json::write(one->json()["spec"]),
            R"({"seats":2,"port":"http","free":{"x":{"y":1}},"color":"red"})");
  EXPECT_EQ(one->json()["metadata"]["generation"].integer(), 1);
  EXPECT_EQ(one->json()["apiVersion"].string(), "sea.example.com/v1");
  auto listed = bench.get(kBoats);
  EXPECT_EQ(listed->json()["kind"].string(), "BoatList");
  EXPECT_EQ(listed->json()["items"].size(), 1u);
  auto openapi = bench.get("/openapi/v3/apis/sea.example.com/v1");
  EXPECT_NE(openapi->body.find(R"("com.example.sea.v1.Boat":{)"), std::string::npos);
}

TEST(Custom, ANameBelongsToOneDefinitionOfAGroup) {
  Bench bench;
  const auto accepted = [&](std::string_view plural, std::string_view group,
                            std::string_view kind) {
    const std::string body =
        join({R"({"metadata":{"name":")", plural, ".", group, R"("},"spec":{"group":")", group,
              R"(","scope":"Cluster","names":{"plural":")", plural, R"(","kind":")", kind,
              R"(","shortNames":["bt"]},"versions":[{"name":"v1","served":true,"storage":true,)"
              R"("schema":{"openAPIV3Schema":{"type":"object"}}}]}})"});
    const auto made = bench.create(kDefinitions, body);
    return std::string(made->json()["status"]["conditions"].first()["reason"].string());
  };
  EXPECT_EQ(accepted("bats", "air.example.com", "Bat"), "NoConflicts");
  EXPECT_EQ(accepted("bots", "air.example.com", "Bot"), "NameConflict");
  EXPECT_EQ(accepted("bots", "land.example.com", "Bot"), "NoConflicts");

  const std::string bats = join({kDefinitions, "/bats.air.example.com"});
  ASSERT_EQ(bench.call({.method = "DELETE", .path = bats})->status, 200);
  const auto released = bench.call({.method = "PATCH",
                                    .path = bats,
                                    .body = R"({"metadata":{"finalizers":null}})",
                                    .type = "application/merge-patch+json"});
  EXPECT_EQ(released->json()["status"]["conditions"].first()["reason"].string(), "NoConflicts");
  EXPECT_EQ(accepted("bits", "air.example.com", "Bit"), "NoConflicts");
}

TEST(Custom, RefusesWhatTheSchemaForbids) {
  Bench bench;
  bench.create(kDefinitions, definition());
  auto bad = bench.create(kBoats, boat("a", R"({"seats":0,"color":"green","port":true})"));
  EXPECT_EQ(bad->status, 422);
  const std::string_view message = bad->message();
  EXPECT_NE(message.find("spec.seats: Invalid value: 0: spec.seats in body should be greater than "
                         "or equal to 1"),
            std::string_view::npos)
      << message;
  EXPECT_NE(
      message.find(R"(spec.color: Unsupported value: "green": supported values: "red", "blue")"),
      std::string_view::npos)
      << message;
  EXPECT_EQ(bench.create(kBoats, boat("a", "{}"))->message(),
            "Boat.sea.example.com \"a\" is invalid: spec.seats: Required value");
  auto type = bench.create(kBoats, boat("a", R"({"seats":"two"})"));
  EXPECT_EQ(type->message(),
            "Boat.sea.example.com \"a\" is invalid: spec.seats: Invalid value: \"string\": "
            "spec.seats in body must be of type integer: \"string\"");
  auto strict = bench.create(join({kBoats, "?fieldValidation=Strict"}),
                             boat("a", R"({"seats":1,"sails":3})"));
  EXPECT_EQ(strict->status, 400);
  EXPECT_NE(strict->message().find("unknown field \"spec.sails\""), std::string_view::npos);
  auto pruned = bench.create(kBoats, boat("a", R"({"seats":1,"sails":3})"));
  EXPECT_EQ(pruned->status, 201);
  EXPECT_FALSE(pruned->json()["spec"]["sails"]);
  auto strategic = bench.call({.method = "PATCH",
                               .path = join({kBoats, "/a"}),
                               .body = "{}",
                               .type = "application/strategic-merge-patch+json"});
  EXPECT_EQ(strategic->status, 415);
  EXPECT_EQ(strategic->message().find("strategic"), std::string_view::npos);
  auto held = bench.merge(join({kBoats, "/a"}), R"({"metadata":{"finalizers":["x/y","mine"]}})");
  EXPECT_NE(held->header("warning").find("\\\"mine\\\": prefer a domain-qualified"),
            std::string_view::npos)
      << held->header("warning");
  auto later = bench.merge(join({kBoats, "/a"}), R"({"spec":{"seats":2}})");
  EXPECT_EQ(later->header("warning"), "");
}

TEST(Custom, HasStatusScaleColumnsWatchesAndApply) {
  Bench bench;
  bench.create(kDefinitions, definition());
  auto watch = bench.begin({.path = join({kBoats, "?watch=true"})});
  bench.create(kBoats, boat("a", R"({"seats":2})"));
  bench.settle();
  EXPECT_NE(watch->body.find(R"("type":"ADDED")"), std::string::npos) << watch->body;
  auto status = bench.merge(join({kBoats, "/a/status"}),
                            R"({"spec":{"seats":9},"status":{"crew":1,"conditions":[)"
                            R"({"type":"Ready","status":"True"}]}})");
  EXPECT_EQ(status->status, 200) << status->body;
  EXPECT_EQ(status->json()["spec"]["seats"].integer(), 2);
  EXPECT_EQ(status->json()["metadata"]["generation"].integer(), 1);
  auto scale = bench.merge(join({kBoats, "/a/scale"}), R"({"spec":{"replicas":5}})");
  EXPECT_EQ(scale->status, 200) << scale->body;
  EXPECT_EQ(scale->json()["status"]["replicas"].integer(), 1);
  auto table = bench.call(
      {.path = join({kBoats, "/a"}), .accept = "application/json;as=Table;v=v1;g=meta.k8s.io"});
  EXPECT_EQ(json::write(table->json()["rows"].first()["cells"]), R"(["a",5,"True"])");
  auto applied = bench.call({.method = "PATCH",
                             .path = join({kBoats, "/b?fieldManager=ann"}),
                             .body = boat("b", R"({"seats":1,"free":{"k":"v"}})"),
                             .type = "application/apply-patch+yaml"});
  EXPECT_EQ(applied->status, 201) << applied->body;
  EXPECT_EQ(json::write(applied->json()["metadata"]["managedFields"].first()["fieldsV1"]),
            R"({"f:spec":{"f:free":{"f:k":{}},"f:seats":{}}})");
}

// As controllers do that share an object: each owns the condition that it tells of.
TEST(Custom, HasListsThatSeveralApplyTo) {
  Bench bench;
  bench.create(kDefinitions, definition());
  bench.create(kBoats, boat("a", R"({"seats":2})"));
  std::unique_ptr<Answer> answer;
  for (std::string_view who : {"Dry", "Fast"}) {
    answer =
        bench.call({.method = "PATCH",
                    .path = join({kBoats, "/a/status?fieldManager=", who}),
                    .body = join({R"({"kind":"Boat","apiVersion":"sea.example.com/v1","status":{)"
                                  R"("conditions":[{"type":")",
                                  who, R"(","status":"True"}]}})"}),
                    .type = "application/apply-patch+yaml"});
    ASSERT_EQ(answer->status, 200) << answer->body;
  }
  EXPECT_EQ(json::write(answer->json()["status"]["conditions"]),
            R"([{"type":"Dry","status":"True"},{"type":"Fast","status":"True"}])");
  EXPECT_NE(answer->body.find(R"("f:conditions":{"k:{\"type\":\"Fast\"}":{".":{},)"),
            std::string::npos)
      << answer->body;
}

TEST(Custom, ShowsEveryServedVersion) {
  Bench bench;
  auto made =
      bench.create(kDefinitions,
                   definition(R"(,{"name":"v2","served":true,"deprecated":true,"storage":false,)"
                              R"("schema":{"openAPIV3Schema":{)"
                              R"("type":"object","x-kubernetes-preserve-unknown-fields":true}}})"));
  ASSERT_EQ(made->status, 201) << made->body;
  bench.create(kBoats, boat("a", R"({"seats":2})"));
  auto second = bench.get("/apis/sea.example.com/v2/namespaces/default/boats/a");
  EXPECT_EQ(second->status, 200) << second->body;
  EXPECT_EQ(second->json()["apiVersion"].string(), "sea.example.com/v2");
  EXPECT_EQ(second->header("warning"), R"(299 - "sea.example.com/v2 Boat is deprecated")");
  auto list = bench.get("/apis/sea.example.com/v2/boats");
  EXPECT_EQ(list->json()["items"].first()["apiVersion"].string(), "sea.example.com/v2");
}

// A definition whose schema knows `properties` and has a column for one of them.
std::string wide_definition(std::string_view properties) {
  return join(
      {R"({"metadata":{"name":"boats.sea.example.com"},"spec":{"group":"sea.example.com",)"
       R"("scope":"Namespaced","names":{"plural":"boats","kind":"Boat"},"versions":[{"name":"v1",)"
       R"("served":true,"storage":true,"additionalPrinterColumns":[{"name":"Sail","type":"string",)"
       R"("jsonPath":".spec.sail"}],"schema":{"openAPIV3Schema":{"type":"object","properties":{)"
       R"("spec":{"type":"object","properties":{)",
       properties, "}}}}}}]}}"});
}

TEST(Custom, ThatAreOlderThanADefaultAreShownWithIt) {
  Bench bench;
  ASSERT_EQ(bench.create(kDefinitions, wide_definition(R"("sail":{"type":"string"})"))->status,
            201);
  for (int number = 0; number < 300; ++number)
    ASSERT_EQ(bench.create(kBoats, boat(join({"b", std::to_string(number)}), "{}"))->status, 201);
  std::string properties = R"("sail":{"type":"string","default":"gaff"})";
  for (int number = 0; number < 9000; ++number)
    properties += join({",\"p", std::to_string(number), R"(":{"type":"string"})"});
  const std::string path = join({kDefinitions, "/boats.sea.example.com"});
  ASSERT_EQ(bench.merge(path, wide_definition(properties))->status, 200);
  std::clock_t began = std::clock();
  auto one = bench.get(join({kBoats, "/b7"}));
  const std::clock_t for_one = std::clock() - began;
  EXPECT_EQ(one->json()["spec"]["sail"].string(), "gaff");
  began = std::clock();
  auto all = bench.get(kBoats);
  // The schema is a thousand times as long as an object, and read once for all 300.
  EXPECT_LT(std::clock() - began, 120 * for_one);
  EXPECT_EQ(all->json()["items"].at(299)["spec"]["sail"].string(), "gaff");
  auto table =
      bench.call({.path = kBoats, .accept = "application/json;as=Table;v=v1;g=meta.k8s.io"});
  EXPECT_EQ(table->json()["rows"].at(0)["cells"].at(1).string(), "gaff")
      << table->body.substr(0, 999);
}

TEST(Custom, RefusesBadDefinitions) {
  Bench bench;
  auto bad = bench.create(
      kDefinitions,
      R"({"metadata":{"name":"x.example.com"},"spec":{"group":"example.com","scope":"Namespaced",)"
      R"("names":{"plural":"boats","kind":"Boat"},"versions":[{"name":"v1","served":true,)"
      R"("storage":false,"schema":{"openAPIV3Schema":{"type":"object","properties":{"spec":{}}}}}]}})");
  EXPECT_EQ(bad->status, 422);
  for (std::string_view part :
       {"metadata.name: Invalid value", "must have exactly one version marked as storage version",
        "openAPIV3Schema.properties[spec].type: Required value"}) {
    EXPECT_NE(bad->message().find(part), std::string_view::npos) << bad->message();
  }
}

TEST(Custom, NamesBelongToWhoCameFirst) {
  Bench bench;
  bench.create(kDefinitions, definition());
  std::string other = definition();
  const auto replace = [&other](std::string_view from, std::string_view to) {
    other.replace(other.find(from), from.size(), to);
  };
  replace("boats.sea", "ships.sea");
  replace(R"("plural":"boats")", R"("plural":"ships")");
  auto made = bench.create(kDefinitions, other);
  EXPECT_EQ(made->status, 201) << made->body;
  EXPECT_EQ(made->json()["status"]["conditions"].first()["status"].string(), "False");
  EXPECT_EQ(bench.get("/apis/sea.example.com/v1/ships")->status, 404);
}

TEST(Custom, EndsWithItsDefinition) {
  Bench bench;
  bench.create(kDefinitions, definition());
  bench.create(kBoats, boat("a", R"({"seats":2})"));
  auto gone = bench.remove(join({kDefinitions, "/boats.sea.example.com"}));
  EXPECT_EQ(gone->status, 200);
  // Its finalizer waits for the objects; nothing new is taken in.
  EXPECT_EQ(bench.create(kBoats, boat("b", R"({"seats":2})"))->status, 405);
  EXPECT_EQ(bench.remove(join({kBoats, "/a"}))->status, 200);
  auto freed = bench.merge(join({kDefinitions, "/boats.sea.example.com"}),
                           R"({"metadata":{"finalizers":null}})");
  EXPECT_EQ(freed->status, 200) << freed->body;
  EXPECT_EQ(bench.get(kBoats)->status, 404);
  EXPECT_EQ(bench.get("/apis/sea.example.com/v1")->status, 404);
  const api::CustomKind* known = api::find_custom_kind("sea.example.com", "boats", "v1");
  EXPECT_EQ(known->schema_text, "") << "It stays known, so it must not hold its definition.";
  EXPECT_EQ(known->own_columns.size(), 0u);
}

TEST(Custom, WhatEachVersionCopiesHasALimit) {
  Bench bench;
  std::string text = definition();
  for (int at = 0; at < 64; ++at)
    text.insert(text.find(R"("bt")"), join({"\"b", std::to_string(at), "\","}));
  const auto refused = bench.create(kDefinitions, text);
  EXPECT_NE(refused->message().find("spec.names.shortNames: Too many: 65"), std::string_view::npos)
      << refused->message();
}

std::string with_rule(std::string_view rule) {
  std::string text = definition();
  constexpr std::string_view kSpec = R"("spec":{"type":"object",)";
  const size_t at = text.find(kSpec) + kSpec.size();
  return text.insert(at, join({R"("x-kubernetes-validations":[{"rule":")", rule, R"("}],)"}));
}

TEST(Custom, LetsStandWhatAWriteDoesNotTouch) {
  Bench bench;
  bench.create(kDefinitions, definition());
  bench.create(kBoats, boat("a", R"({"seats":2,"free":{"x":1}})"));
  // What is stored breaks the new rule and the new limit.
  std::string stricter = with_rule("self.seats > 5");
  stricter.replace(stricter.find(R"("minimum":1)"), 11, R"("minimum":4)");
  auto changed = bench.merge(join({kDefinitions, "/boats.sea.example.com"}), stricter);
  ASSERT_EQ(changed->status, 200) << changed->body;
  const std::string path = join({kBoats, "/a"});
  EXPECT_EQ(bench.merge(path, R"({"metadata":{"labels":{"a":"b"}}})")->status, 200);
  auto seats = bench.merge(path, R"({"spec":{"seats":3}})");
  EXPECT_EQ(seats->status, 422);
  EXPECT_NE(seats->message().find("greater than or equal to 4"), std::string_view::npos);
  auto other = bench.merge(path, R"({"spec":{"color":"blue"}})");
  EXPECT_EQ(other->message(),
            R"(Boat.sea.example.com "a" is invalid: spec: Invalid value: "object": )"
            "failed rule: self.seats > 5");
}

TEST(Custom, BoundsWhatRulesCost) {
  Bench bench;
  auto dear = bench.create(kDefinitions, with_rule("[1].all(x, true) && self.free.a.b"));
  EXPECT_NE(dear->message().find("undefined field 'a'"), std::string_view::npos) << dear->body;
  // As long as a list may be, it costs too much; then one that is short enough to be tried.
  const std::string_view kLoops = "self.list.all(x, self.list.all(y, self.list.all(z, z == x)))";
  std::string open = with_rule(kLoops);
  const std::string_view kSeats = R"("seats":{)";
  const size_t at = open.find(kSeats);
  std::string closed = open;
  open.insert(at, R"("list":{"type":"array","items":{"type":"integer"}},)");
  closed.insert(at, R"("list":{"type":"array","maxItems":120,"items":{"type":"integer"}},)");
  auto refused = bench.create(kDefinitions, open);
  EXPECT_EQ(refused->status, 422);
  EXPECT_NE(refused->message().find("exceeds budget by factor of more than 100x"),
            std::string_view::npos)
      << refused->body;
  ASSERT_EQ(bench.create(kDefinitions, closed)->status, 201);
  std::string list = "1";
  for (int i = 1; i < 120; ++i)
    list += ",1";
  auto late = bench.create(kBoats, boat("a", join({R"({"seats":2,"list":[)", list, "]}"})));
  EXPECT_NE(late->message().find("call cost exceeds limit"), std::string_view::npos) << late->body;
}

}  // namespace
}  // namespace coracle::apiserver
