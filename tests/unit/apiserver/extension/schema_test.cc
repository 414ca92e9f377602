// SPDX-License-Identifier: GPL-2.0-or-later
// Schemas of definitions and what they do to objects. The expected answers are kube-apiserver's.
#include <gtest/gtest.h>

#include "api/protobuf/protobuf_answer.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kCrds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
constexpr std::string_view kGaugeCrd =
    "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/gauges.example.com";
constexpr std::string_view kGauges = "/apis/example.com/v1/gauges?dryRun=All";

std::string gauge_definition(std::string_view spec, std::string_view more_versions = {}) {
  return join({R"({"kind":"CustomResourceDefinition","apiVersion":"apiextensions.k8s.io/v1",)"
               R"("metadata":{"name":"gauges.example.com"},"spec":{"group":"example.com",)"
               R"("scope":"Cluster","names":{"plural":"gauges","kind":"Gauge"},"versions":[{)"
               R"("name":"v1","served":true,"storage":true,"subresources":{"status":{}},)"
               R"("schema":{"openAPIV3Schema":{"type":"object","properties":{"spec":)",
               spec, "}}}}", more_versions, "]}}"});
}

// The spec as it would be stored, or the status code.
std::string offer_gauge(Bench& bench, std::string_view spec) {
  auto made = bench.create(kGauges, join({R"({"metadata":{"name":"g"},"spec":)", spec, "}"}));
  return made->status == 201 ? json::write(made->json()["spec"]) : std::to_string(made->status);
}

TEST(Schemas, TravelAsProtobuf) {
  const std::string given = gauge_definition(
      R"({"type":"object","required":["a"],"x-kubernetes-validations":[{"rule":"true"}],)"
      R"("properties":{"a":{"type":"number","minimum":0,"maximum":2.5,"default":1,"enum":[1,null]},)"
      R"("b":{"type":"array","maxItems":0,"items":{"type":"string","nullable":true}},)"
      R"("c":{"type":"object","additionalProperties":{"type":"string","not":{"pattern":"x"}}},)"
      R"("d":{"type":"object","additionalProperties":false},)"
      R"("e":{"x-kubernetes-int-or-string":true,"anyOf":[{"type":"integer"},{"type":"string"}]}}})");
  constexpr std::string_view kType = "application/vnd.kubernetes.protobuf";
  Bench bench;
  const std::string wire = *api::protobuf_answer(given);
  EXPECT_NE(wire.find("\x2a\x06number"), std::string::npos);  // field 5, not JSON text
  auto made = bench.call({.method = "POST", .path = kCrds, .body = wire, .type = kType});
  ASSERT_EQ(made->status, 201) << made->body;
  json::Tree tree;
  EXPECT_TRUE(
      json::equal(made->json()["spec"]["versions"], (*tree.parse(given))["spec"]["versions"]))
      << made->body;
  EXPECT_EQ(bench.call({.path = kCrds, .accept = kType})->header("content-type"), kType);
  EXPECT_EQ(bench.call({.path = "/apis/example.com/v1/gauges", .accept = kType})->status, 406);
}

TEST(Schemas, ThatWouldNestTooDeeplyToBeReadAgainAreRefused) {
  std::string nested = "{}";
  for (int level = 0; level < 120; ++level)
    nested = join({R"({"type":"object","properties":{"a":)", nested, "}}"});
  json::Tree tree, deep;
  const json::Node crd = *tree.parse(gauge_definition(nested));
  crd["spec"]["versions"].first()["schema"]["openAPIV3Schema"].set(
      "example", *deep.parse(std::string(255, '[') + std::string(255, ']')));
  Bench bench;
  auto made = bench.call({.method = "POST",
                          .path = kCrds,
                          .body = *api::protobuf_answer(json::write(crd)),
                          .type = "application/vnd.kubernetes.protobuf"});
  EXPECT_NE(made->message().find("nested too deeply"), std::string_view::npos);
}

TEST(Schemas, DropOrDefaultANull) {
  Bench bench;
  bench.create(
      kCrds, gauge_definition(R"({"type":"object","additionalProperties":true,"properties":{)"
                              R"("a":{"type":"string"},"b":{"type":"string","nullable":true},)"
                              R"("l":{"type":"array","items":{"type":"integer","default":7}},)"
                              R"("m":{"type":"object","additionalProperties":{"type":"integer"}},)"
                              R"("n":{"type":"array","items":{"type":"integer"}}}})"));
  EXPECT_EQ(offer_gauge(bench, R"({"a":null,"b":null,"l":[null],"m":{"x":null},"other":1})"),
            R"({"b":null,"l":[7],"m":{},"other":1})");
  EXPECT_EQ(offer_gauge(bench, R"({"n":[null]})"), "422");
}

TEST(Schemas, NeedDefaultsThatFitAndJunctorsWithoutStructure) {
  Bench bench;
  for (const char* spec : {R"({"type":"integer","minimum":1,"default":0})",
                           R"({"type":"object","default":{"unknown":1}})",
                           R"({"type":"string","oneOf":[{"type":"string"}]})",
                           R"({"type":"object","not":{"properties":{"a":{"default":1}}}})"})
    EXPECT_EQ(bench.create(kCrds, gauge_definition(spec))->status, 422) << spec;
}

TEST(Schemas, CostWhatOneRequestCanHold) {
  const auto nested = [](std::string_view rule) {
    return gauge_definition(
        join({R"({"type":"array","items":{"type":"array","items":{"type":"array","items":{)"
              R"("type":"integer"},"x-kubernetes-validations":[{"rule":")",
              rule, R"("}]}}})"}));
  };
  Bench bench;
  EXPECT_EQ(bench.create(kCrds, nested("self.all(x, x > 0)"))->status, 422);
  EXPECT_EQ(bench.create(kCrds, nested("self.size() > 0"))->status, 201);
}

TEST(Schemas, CheckFormats) {
  constexpr const char* kCases[][3] = {
      {"date-time", "0001-01-01T00:00:00Z", "2030-02-30T00:00:00Z"},
      {"date", "9999-12-31", "9999-13-01"},
      {"duration", "1 day", "1 fortnight"},
      {"ipv6", "64:ff9b::192.0.2.1", "192.0.2.1"},
      {"uri", "http://example.com/a b", "http://example.com/%zz"},
      {"email", "Ann <ann@example.com>", "ann"},
      {"mac", "0000.5e00.5301", "00:00:5e:00:53"},
      {"uuid4", "00000000-0000-4000-8000-000000000000", "00000000-0000-3000-8000-000000000000"},
      {"isbn", "978-0321751041", "978-0321751042"},
      {"hexcolor", "#fff", "#ffff"},
  };
  std::string properties;
  for (const auto& each : kCases) {
    properties += join({properties.empty() ? "\"" : ",\"", each[0],
                        R"(":{"type":"string","format":")", each[0], "\"}"});
  }
  Bench bench;
  bench.create(kCrds,
               gauge_definition(join({R"({"type":"object","properties":{)", properties, "}}"})));
  for (const auto& [format, good, bad] : kCases) {
    EXPECT_TRUE(offer_gauge(bench, join({"{\"", format, "\":\"", good, "\"}"})).starts_with('{'))
        << good;
    EXPECT_EQ(offer_gauge(bench, join({"{\"", format, "\":\"", bad, "\"}"})), "422") << bad;
  }
}

TEST(Schemas, HaveKubernetesFunctionsInTheirRules) {
  Bench bench;
  auto made = bench.create(
      kCrds,
      gauge_definition(
          R"x({"type":"string","x-kubernetes-validations":[)x"
          R"x({"rule":"semver(self, true).isLessThan(semver('1.2.1-rc.1'))"},)x"
          R"x({"rule":"semver('1.0.0-2').isLessThan(semver('1.0.0-10')) && !isSemver('1.0')"},)x"
          R"x({"rule":"quantity('250u').add(quantity('250u')) == quantity('500u')"},)x"
          R"x({"rule":"quantity('20P').asApproximateFloat() > 1e16 && sign(quantity('-1')) == -1"},)x"
          R"x({"rule":"!format.dns1123LabelPrefix().validate('a-').hasValue()"}]})x"));
  ASSERT_EQ(made->status, 201) << made->body;
  EXPECT_EQ(offer_gauge(bench, R"("v1.02")"), R"("v1.02")");
  EXPECT_EQ(offer_gauge(bench, R"("1.2.1")"), "422");
}

TEST(Definitions, AreCleanedUpAlsoAfterAReplace) {
  Bench bench;
  const std::string crd = gauge_definition(R"({"type":"string"})");
  bench.create(kCrds, crd);
  ASSERT_EQ(bench.call({.method = "PUT", .path = kGaugeCrd, .body = crd})->status, 200);
  bench.remove(kGaugeCrd);
  EXPECT_EQ(json::write(bench.get(kGaugeCrd)->json()["metadata"]["finalizers"]),
            R"(["customresourcecleanup.apiextensions.k8s.io"])");
}

TEST(Definitions, NameTheVersionToUseAndTheirPatchPath) {
  Bench bench;
  bench.create(kCrds, gauge_definition(R"({"type":"string"})",
                                       R"(,{"name":"v1beta1","served":true,"deprecated":true,)"
                                       R"("schema":{"openAPIV3Schema":{"type":"object"}}})"));
  EXPECT_EQ(bench.get("/apis/example.com/v1beta1/gauges")->header("warning"),
            "299 - \"example.com/v1beta1 Gauge is deprecated; use example.com/v1 Gauge\"");
  EXPECT_TRUE(
      bench.get("/openapi/v2")->json()["paths"]["/apis/example.com/v1/gauges/{name}"]["patch"]);
}

TEST(Schemas, RulesTakeANullPropertyForAbsent) {
  Bench bench;
  bench.create(
      kCrds,
      gauge_definition(R"({"type":"object","properties":{"a":{"type":"integer","nullable":true},)"
                       R"("m":{"type":"object","additionalProperties":{"type":"integer",)"
                       R"("nullable":true}}},"x-kubernetes-validations":[{"rule":)"
                       R"("(!has(self.a) || self.a > 0) && self.?a.orValue(1) > 0"},)"
                       R"({"rule":"self == self && 'k' in self.m"}]})"));
  bench.settle();
  EXPECT_EQ(offer_gauge(bench, R"({"a":null,"m":{"k":null}})"), R"({"a":null,"m":{"k":null}})");
  EXPECT_EQ(offer_gauge(bench, R"({"a":0,"m":{"k":1}})"), "422");
}

}  // namespace
}  // namespace coracle::apiserver
