// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "api/protobuf/wire.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr const char* kOldProtobuf = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf";

// One field of a message: the last one, or the one whose own field 1 is `name`.
std::string_view wire_field(std::string_view message, uint32_t number, std::string_view name = {}) {
  std::string_view found;
  api::WireField field;
  for (api::WireReader reader(message); reader.next(field);) {
    if (field.number != number) continue;
    if (name.empty() || wire_field(field.bytes, 1) == name) found = field.bytes;
  }
  return found;
}

std::string_view find_definition(std::string_view document, std::string_view name) {
  api::WireField field;
  for (api::WireReader reader(document); reader.next(field);) {
    const std::string_view named = wire_field(field.bytes, 1, name);
    if (field.number == 9 && !named.empty()) return wire_field(named, 2);
  }
  return {};
}

TEST(Pages, OldOpenapiHasTheDefinitions) {
  Bench bench;
  auto answer = bench.get("/openapi/v2");
  const json::Node all = answer->json()["definitions"];
  const json::Node pod = all["io.k8s.api.core.v1.Pod"]["properties"];
  const std::string_view reference = pod["spec"]["$ref"].string();
  EXPECT_EQ(reference, "#/definitions/io.k8s.api.core.v1.PodSpec");
  EXPECT_TRUE(all[reference.substr(reference.rfind('/') + 1)]);
  EXPECT_EQ(answer->body.find("oneOf"), std::string::npos);
}

// kubectl up to 1.26 refuses --dry-run=server and diff for kinds whose PATCH has no such parameter.
TEST(Pages, OldOpenapiInProtobufNamesTheParametersOfPatches) {
  Bench bench;
  auto answer = bench.call({.path = "/openapi/v2", .accept = kOldProtobuf});
  const std::string_view body = answer->body;
  const std::string_view pod = body.substr(body.find("/pods/{name}"));
  const std::string_view patch = pod.substr(0, pod.find("kind: Pod\n"));
  EXPECT_NE(patch.find("dryRun"), std::string_view::npos);
  EXPECT_NE(patch.find("fieldValidation"), std::string_view::npos);
}

// kubectl up to 1.26 explains kinds and checks manifests by these, all others where asked for
// plaintext-openapiv2. Numbers are those of openapiv2.proto: 9 definitions, 25 properties, 22 type.
TEST(Pages, OldOpenapiInProtobufHasTheDefinitions) {
  Bench bench;
  auto answer = bench.call({.path = "/openapi/v2", .accept = kOldProtobuf});
  const auto definition = [&answer](std::string_view name) {
    return find_definition(answer->body, name);
  };
  const std::string_view pod = definition("io.k8s.api.core.v1.Pod");
  const std::string_view spec = wire_field(wire_field(wire_field(pod, 25), 1, "spec"), 2);
  EXPECT_EQ(wire_field(spec, 1), "#/definitions/io.k8s.api.core.v1.PodSpec");
  const std::string_view type = wire_field(pod, 31, "x-kubernetes-group-version-kind");
  EXPECT_EQ(wire_field(wire_field(type, 2), 2), R"([{"group":"","version":"v1","kind":"Pod"}])");
  const std::string_view secret = wire_field(definition("io.k8s.api.core.v1.Secret"), 25);
  const std::string_view values = wire_field(wire_field(secret, 1, "stringData"), 2);
  EXPECT_EQ(wire_field(wire_field(values, 22), 1), "object");
  EXPECT_EQ(wire_field(wire_field(wire_field(wire_field(values, 21), 1), 22), 1), "string");
  const std::string tag(answer->header("etag"));
  const http::Header known{"if-none-match", tag};
  auto same = bench.call({.path = "/openapi/v2", .accept = kOldProtobuf, .headers = {known}});
  EXPECT_EQ(same->status, 304);
  EXPECT_EQ(bench.call({.path = "/openapi/v2", .headers = {known}})->status, 200);  // JSON
}

// kubectl would refuse what the definition lets in.
TEST(Pages, OldOpenapiInProtobufTellsNoShapeOfWhatIsOpen) {
  Bench bench;
  bench.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", R"({
    "metadata":{"name":"boats.sea.example.com"},"spec":{"group":"sea.example.com",
    "scope":"Namespaced","names":{"plural":"boats","kind":"Boat"},"versions":[{"name":"v1",
    "served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object","properties":{
    "spec":{"type":"object","x-kubernetes-preserve-unknown-fields":true,"description":"Any.",
    "properties":{"a":{"type":"string"}}},
    "crew":{"type":"array","nullable":true,"items":{"type":"string"}},
    "name":{"type":"string"}}}}}]}})");
  auto answer = bench.call({.path = "/openapi/v2", .accept = kOldProtobuf});
  const std::string_view boat = find_definition(answer->body, "com.example.sea.v1.Boat");
  const auto property = [boat](std::string_view name) {
    return wire_field(wire_field(wire_field(boat, 25), 1, name), 2);
  };
  EXPECT_EQ(wire_field(property("spec"), 4), "Any.");
  for (const uint32_t shape : {22u, 23u, 25u}) {
    EXPECT_EQ(wire_field(property("spec"), shape), "");
    EXPECT_EQ(wire_field(property("crew"), shape), "");
  }
  EXPECT_EQ(wire_field(wire_field(property("name"), 22), 1), "string");
}

}  // namespace
}  // namespace coracle::apiserver
