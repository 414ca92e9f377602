// SPDX-License-Identifier: GPL-2.0-or-later
// Clients that accept nothing but protobuf.
#include <gtest/gtest.h>

#include "api/schema/processing.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kAccept = "application/vnd.kubernetes.protobuf";

// The answer's object as JSON.
std::string read(std::string_view body, std::string_view kind) {
  const auto envelope = api::open_protobuf(body);
  if (!envelope || envelope->kind != kind) return join({"not a ", kind});
  const api::Kind* known = api::find_kind_by_name("v1", kind);
  const api::Message* message =
      known == nullptr ? api::find_body_message("v1", kind) : known->message;
  if (message == nullptr) return "no message";
  json::Tree tree;
  const json::Node object = tree.make_object();
  if (!api::decode_protobuf(*message, envelope->raw, object)) return "malformed";
  return json::write(object);
}

TEST(ProtobufAnswers, AreForThoseWhoTakeNothingElse) {
  Bench bench;
  constexpr std::string_view kPath = "/api/v1/namespaces/default";
  auto plain = bench.call({.path = kPath, .accept = "application/vnd.kubernetes.protobuf, */*"});
  EXPECT_EQ(plain->header("content-type"), "application/json");
  auto answer = bench.call({.path = kPath, .accept = kAccept});
  EXPECT_EQ(answer->status, 200);
  EXPECT_EQ(answer->header("content-type"), kAccept);
  const std::string object = read(answer->body, "Namespace");
  EXPECT_NE(object.find(R"("name":"default")"), std::string::npos) << object;
  EXPECT_NE(object.find(R"("phase":"Active")"), std::string::npos) << object;
  auto missing = bench.call({.path = "/api/v1/namespaces/none", .accept = kAccept});
  EXPECT_EQ(missing->status, 404);
  EXPECT_NE(read(missing->body, "Status").find(R"("reason":"NotFound")"), std::string::npos);
}

TEST(ProtobufAnswers, CoverListsWatchesAndReviews) {
  Bench bench;
  auto list = bench.call({.path = "/api/v1/namespaces?limit=2", .accept = kAccept});
  EXPECT_EQ(list->status, 200);
  const auto envelope = api::open_protobuf(list->body);
  ASSERT_TRUE(envelope);
  EXPECT_EQ(envelope->kind, "NamespaceList");
  auto metadata = bench.call({.path = "/api/v1/namespaces/default",
                              .accept = "application/vnd.kubernetes.protobuf;"
                                        "as=PartialObjectMetadata;g=meta.k8s.io;v=v1"});
  ASSERT_TRUE(api::open_protobuf(metadata->body));
  EXPECT_EQ(api::open_protobuf(metadata->body)->kind, "PartialObjectMetadata");
  auto watch = bench.begin({.path = "/api/v1/namespaces?watch=true", .accept = kAccept});
  bench.settle();
  EXPECT_EQ(watch->header("content-type"), "application/vnd.kubernetes.protobuf;stream=watch");
  size_t events = 0;
  for (std::string_view rest = watch->body; rest.size() > 4; ++events) {
    size_t length = 0;
    for (int i = 0; i < 4; ++i)
      length = length << 8 | static_cast<uint8_t>(rest[static_cast<size_t>(i)]);
    ASSERT_LE(length, rest.size() - 4);
    EXPECT_TRUE(
        rest.substr(4).starts_with("\x0a\x05"
                                   "ADDED"));
    rest.remove_prefix(4 + length);
  }
  EXPECT_EQ(events, 4U);
  bench.server->on_gone(*watch);
  auto review = bench.call({.method = "POST",
                            .path = "/apis/authentication.k8s.io/v1/selfsubjectreviews",
                            .body = "{}",
                            .accept = kAccept});
  EXPECT_EQ(review->status, 201);
  EXPECT_TRUE(api::open_protobuf(review->body));
}

// Their length comes first, but they are not held to be measured.
TEST(ProtobufAnswers, OfLongListsAreSentAsTheClientReads) {
  Bench bench;
  constexpr int kMany = 1200;
  const std::string value(5000, 'x');
  for (int number = 0; number < kMany; ++number)
    ASSERT_EQ(bench.create(kMaps, config_map(join({"m", std::to_string(number)}), value))->status,
              201);
  Answer answer;
  answer.stuck = true;
  bench.begin({.path = kMaps, .accept = kAccept}, answer);
  bench.world.run_until([&] { return answer.status != 0; }, seconds(30));
  // What is written meanwhile is not of this list.
  bench.create(kMaps, config_map("late"));
  bench.remove(join({kMaps, "/m7"}));
  while (!answer.finished) {
    bench.drain(answer);
    bench.settle();
  }
  EXPECT_LE(answer.most_unsent, 2 * limits::kSendBufferBytesMax);
  const auto envelope = api::open_protobuf(answer.body);
  ASSERT_TRUE(envelope);
  EXPECT_EQ(envelope->kind, "ConfigMapList");
  std::string_view rest = envelope->raw;
  int items = 0;
  for (; rest.starts_with('\x12'); ++items) {
    const size_t length = (static_cast<uint8_t>(rest[1]) & 0x7f) | static_cast<size_t>(rest[2])
                                                                       << 7;
    ASSERT_LE(length + 3, rest.size());
    rest.remove_prefix(length + 3);
  }
  EXPECT_EQ(items, kMany);
  EXPECT_TRUE(rest.starts_with('\x0a'));  // its metadata
  EXPECT_EQ(rest.size(), 2u + static_cast<uint8_t>(rest[1]));
}

TEST(ProtobufAnswers, AreWhatTheMetadataClientPrefers) {
  Bench bench;
  const auto accept = [](std::string_view as) {
    const std::string shape = join({";as=", as, ";g=meta.k8s.io;v=v1"});
    return join({kAccept, shape, ",application/json", shape, ",application/json"});
  };
  const std::string one = accept("PartialObjectMetadata");
  auto got = bench.call({.path = "/api/v1/namespaces/default", .accept = one});
  const auto object = api::open_protobuf(got->body);
  ASSERT_TRUE(object) << got->body;
  auto listed =
      bench.call({.path = "/api/v1/namespaces", .accept = accept("PartialObjectMetadataList")});
  const auto list = api::open_protobuf(listed->body);
  ASSERT_TRUE(list) << listed->body;
  EXPECT_EQ(list->kind, "PartialObjectMetadataList");
  EXPECT_NE(list->raw.find(object->raw), std::string_view::npos);
  auto watch = bench.begin({.path = "/api/v1/namespaces?watch=true", .accept = one});
  bench.settle();
  EXPECT_EQ(watch->header("content-type"), "application/vnd.kubernetes.protobuf;stream=watch");
  EXPECT_NE(watch->body.find(got->body), std::string::npos);
  bench.server->on_gone(*watch);
}

}  // namespace
}  // namespace coracle::apiserver
