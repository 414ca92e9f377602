// SPDX-License-Identifier: GPL-2.0-or-later
// Schemas name numbers of 64 bits, and small boards count with 32.
#include "api/crd/structural.h"

#include <gtest/gtest.h>

#include "api/schema/errors.h"
#include "json/extent.h"
#include "json/tree.h"

namespace coracle::api {
namespace {

TEST(Structural, BoundsMayBeLargerThanAnythingInMemory) {
  json::Tree schema, object;
  ASSERT_TRUE(schema.parse(
      R"({"type":"object","maxProperties":4294967296,"properties":{
          "name":{"type":"string","maxLength":4294967296},
          "list":{"type":"array","maxItems":4294967297,"items":{"type":"integer"}}}})"));
  ASSERT_TRUE(object.parse(R"({"name":"a","list":[1,2]})"));
  Errors errors;
  validate_custom(schema.root(), object.root(), {}, errors);
  EXPECT_TRUE(errors.empty());
}

// A list of `items` objects, whose schema has 1,000 properties with `keyword`.
struct WideList {
  WideList(size_t items, std::string_view keyword) {
    const json::Node item =
        schema.make_object().object("properties").object("list").object("items");
    for (int i = 0; i < 1000; ++i) {
      const std::string name = "property" + std::to_string(i);
      item.object("properties").object(name).set(keyword, "some text");
      item.array("anyOf").append_object().set("minProperties", i == 999 ? 0 : 1);
    }
    const json::Node list = object.make_object().array("list");
    for (size_t i = 0; i < items; ++i)
      list.append_object();
  }
  json::Tree schema, object;
};

TEST(Structural, DefaultsStopOnceTheObjectIsTooLargeAnyway) {
  WideList small(10, "default");
  default_custom(small.schema.root(), small.object.root());
  EXPECT_EQ(json::extent_of(small.object.root()).nodes, 2u + 10 * 1001);
  WideList large(1000, "default");
  default_custom(large.schema.root(), large.object.root());
  EXPECT_LT(json::extent_of(large.object.root()).nodes, 100'000u);
  EXPECT_GT(json::write(large.object.root()).size(), 2048u * 1024);
}

TEST(Structural, ItemsTimesAlternativesAreMetered) {
  for (const size_t items : {10, 10'000}) {
    WideList wide(items, "description");
    Errors errors;
    validate_custom(wide.schema.root(), wide.object.root(), {}, errors);
    const std::string message = errors.to_error("A", "a").message;
    EXPECT_EQ(message.ends_with("exceeds the limit of 5000000 steps"), items > 10) << message;
  }
}

TEST(Structural, PathLeadsNowhereBehindTheEndOfAList) {
  json::Tree object;
  ASSERT_TRUE(object.parse(R"({"list":["a","b"]})"));
  EXPECT_EQ(at_json_path(object.root(), ".list[1]").string(), "b");
  EXPECT_FALSE(at_json_path(object.root(), ".list[2]"));
  EXPECT_FALSE(at_json_path(object.root(), ".list[4294967296]"));
  EXPECT_FALSE(at_json_path(object.root(), ".list[-3:]"));
}

TEST(Structural, PathTakesTheFirstOfASlice) {
  json::Tree object;
  ASSERT_TRUE(object.parse(R"({"list":[{"type":"a"},{"type":"b"}]})"));
  EXPECT_EQ(at_json_path(object.root(), ".list[-1:].type").string(), "b");
  EXPECT_EQ(at_json_path(object.root(), ".list[-2].type").string(), "a");
  EXPECT_EQ(at_json_path(object.root(), ".list[*].type").string(), "a");
  EXPECT_EQ(at_json_path(object.root(), ".list[1:2].type").string(), "b");
}

std::string problems(std::string_view schema, std::string_view object) {
  json::Tree schema_tree, tree;
  EXPECT_TRUE(schema_tree.parse(schema) && tree.parse(object));
  Errors errors;
  validate_custom(schema_tree.root(), tree.root(), {}, errors);
  return errors.to_error("Boat", "a").message;
}

TEST(Structural, SaysWhatTheNearestAlternativeLacks) {
  constexpr std::string_view kSpec =
      R"({"type":"object","properties":{"spec":{"type":"object",)"
      R"("oneOf":[{"required":["a"]},{"required":["b"]}],"not":{"required":["c"]}}}})";
  EXPECT_EQ(problems(kSpec, R"({"spec":{}})"),
            R"(Boat "a" is invalid: [<nil>: Invalid value: "": "spec" must validate one and only )"
            R"(one schema (oneOf). Found none valid, spec.a: Required value])");
  EXPECT_EQ(problems(kSpec, R"({"spec":{"a":1,"b":1}})"),
            R"(Boat "a" is invalid: <nil>: Invalid value: "": "spec" must validate one and only )"
            R"(one schema (oneOf). Found 2 valid alternatives)");
  EXPECT_EQ(problems(kSpec, R"({"spec":{"a":1,"c":1}})"),
            R"(Boat "a" is invalid: <nil>: Invalid value: "": "spec" must not validate the schema )"
            R"((not))");
}

TEST(Structural, EmbeddedResourcesSayWhatTheyAre) {
  constexpr std::string_view kBase =
      R"({"type":"object","properties":{"base":{"type":"object",)"
      R"("x-kubernetes-embedded-resource":true,"x-kubernetes-preserve-unknown-fields":true}}})";
  EXPECT_EQ(problems(kBase, R"({"base":{"kind":"Pod"}})"),
            R"(Boat "a" is invalid: base.apiVersion: Required value: must not be empty)");
}

}  // namespace
}  // namespace coracle::api
