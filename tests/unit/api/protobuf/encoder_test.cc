// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/protobuf/encoder.h"

#include <gtest/gtest.h>

#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kSampleFields[] = {
    text("text", 1),
    int32("count", 2),
    boolean("flag", 3),
    bytes("data", 4),
    quantity("size", 5),
    int_or_string("port", 6),
    micro_time("at", 7),
    list_of("words", 8, Type::kString),
    map_of("labels", 9, Type::kString),
    extension("free", 10),
    raw("openAPIV3Schema", 11),
    text("inner", 1).within(12),
    text("innermost", 1).within(12 * 16 + 2),
};
constexpr Message kSample{"test.Sample", kSampleFields};

// What a reader gets, and then the name of what was left out.
std::string after_encoding(std::string_view text) {
  std::string wire;
  ProtobufEncoder encoder(&wire);
  ProtobufEncoder counter(nullptr);
  encoder.add_fields(kSample, text);
  counter.add_fields(kSample, text);
  EXPECT_EQ(counter.finish(), encoder.finish()) << text;
  json::Tree tree;
  if (!decode_protobuf(kSample, wire, tree.make_object())) return "malformed";
  return join({json::write(tree.root()), encoder.omitted()});
}

constexpr std::string_view kEveryType =
    R"({"text":"\"\\\n\u003c\u0000é","count":-1,"flag":false,"data":"AP8=","size":"1Gi",)"
    R"("port":"web","at":"1969-12-31T23:59:59.000001Z","words":["","a"],"labels":{"\"":""},)"
    R"("free":{"a":[null,"]"]},"inner":"a","innermost":"b","openAPIV3Schema":{"maximum":0.5,)"
    R"("enum":[null,1],"items":[{"additionalProperties":false}],"additionalProperties":{},)"
    R"("dependencies":{"a":["b"],"b":{"items":{"type":"string"}}}}})";

TEST(ProtobufEncoder, KeepsEveryType) {
  EXPECT_EQ(after_encoding(kEveryType), kEveryType);
  EXPECT_EQ(after_encoding(R"({"size":2,"port":0,"text":null,"words":[null],"labels":{}})"),
            R"({"size":"2","port":0,"words":[""]})");
}

TEST(ProtobufEncoder, WidensLengthsAtEachBoundary) {
  for (const size_t boundary : {128U, 16'384U}) {
    for (size_t size = boundary - 10; size <= boundary; ++size) {
      const std::string text =
          join({R"({"innermost":")", std::string(size, 'x'), R"(","count":1})"});
      EXPECT_EQ(after_encoding(text), text);
    }
  }
}

TEST(ProtobufEncoder, NamesWhatItLeavesOut) {
  for (const std::string_view member :
       {R"("new":{"a":[1]})", R"("text":1)", R"("count":1.5)", R"("flag":"true")", R"("data":"?")",
        R"("at":"soon")", R"("words":["a",{}])", R"("labels":[])", R"("innermost":[])"}) {
    EXPECT_EQ(after_encoding(join({"{", member, R"(,"port":1})"})),
              join({R"({"port":1})", split(member, '"')[1]}));
  }
}

TEST(ProtobufEncoder, SurvivesDamagedAndDeepText) {
  for (size_t at = 0; at < kEveryType.size(); ++at) {
    EXPECT_TRUE(after_encoding(kEveryType.substr(0, at)).ends_with("test.Sample")) << at;
    for (const char c : std::string_view("\"\\{[]},n"))
      after_encoding(std::string(kEveryType).replace(at, 1, 1, c));
  }
  std::string deep = R"({"openAPIV3Schema":)";
  for (int level = 0; level < 50'000; ++level)
    deep += R"({"not":)";
  EXPECT_EQ(after_encoding(deep), "{}test.Sample");
}

}  // namespace
}  // namespace coracle::api
