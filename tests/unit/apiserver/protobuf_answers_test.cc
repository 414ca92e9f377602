// SPDX-License-Identifier: GPL-2.0-or-later
// Clients that prefer protobuf.
#include <gtest/gtest.h>

#include "api/protobuf/wire.h"
#include "api/schema/processing.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kAccept = "application/vnd.kubernetes.protobuf";
constexpr std::string_view kProtobufOrJson = "application/vnd.kubernetes.protobuf,application/json";

// -1 if the list is malformed.
int count_protobuf_items(std::string_view body) {
  const auto envelope = api::open_protobuf(body);
  if (!envelope) return -1;
  api::WireReader reader(envelope->raw);
  int items = 0;
  for (api::WireField field; reader.next(field);)
    items += field.number == 2 ? 1 : 0;
  return reader.failed() ? -1 : items;
}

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

TEST(ProtobufAnswers, AreForThoseWhoPreferThem) {
  Bench bench;
  constexpr std::string_view kPath = "/api/v1/namespaces/default";
  auto plain = bench.call({.path = kPath, .accept = "*/*, application/vnd.kubernetes.protobuf"});
  EXPECT_EQ(plain->header("content-type"), "application/json");
  auto answer = bench.call({.path = kPath, .accept = kProtobufOrJson});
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
  EXPECT_EQ(count_protobuf_items(answer.body), kMany);
  for (const int limit : {1, 12, 13, 14, 500}) {  // The first chunk has 13.
    auto page =
        bench.call({.path = join({kMaps, "?limit=", std::to_string(limit)}), .accept = kAccept});
    EXPECT_EQ(count_protobuf_items(page->body), limit);
  }
}

TEST(ProtobufAnswers, AreNotForTablesOrCoraclesOwnKinds) {
  Bench bench;
  constexpr std::string_view kPlans = "/apis/coracle.io/v1/updateplans";
  EXPECT_EQ(bench.call({.path = kPlans, .accept = kProtobufOrJson})->json()["kind"].string(),
            "UpdatePlanList");
  auto refused = bench.call({.path = kPlans, .accept = kAccept});
  EXPECT_EQ(refused->status, 406);
  EXPECT_EQ(refused->body.find("protobuf"), std::string::npos);
  constexpr std::string_view kAsTable = ";as=Table;g=meta.k8s.io;v=v1";
  auto table = bench.call(
      {.path = kMaps, .accept = join({kAccept, kAsTable, ",application/json", kAsTable})});
  EXPECT_EQ(table->json()["kind"].string(), "Table");
}

struct DirectWriter final {
  void on_outcome(Result<api::Change> outcome) { EXPECT_TRUE(outcome); }
  void put(Bench& bench, const std::string& name, std::string_view members) {
    store::Proposal proposal;
    proposal.operation = store::Operation::kPut;
    proposal.kind = &api::kConfigMap;
    proposal.ns = "default";
    proposal.name = name;
    proposal.text = join({R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":")", name,
                          R"(","namespace":"default","uid":"1"},)", members, "}"});
    calls_ += bench.store->propose(std::move(proposal), {this, &DirectWriter::on_outcome});
    bench.settle();
  }
  Handle calls_;
};

TEST(ProtobufAnswers, DoNotLoseAFieldOfALaterReleaseSilently) {
  DirectWriter writer;
  Bench bench;
  writer.put(bench, "a", R"("later":1)");
  EXPECT_TRUE(
      bench.call({.path = join({kMaps, "/a"}), .accept = kProtobufOrJson})->json()["later"]);
  EXPECT_EQ(bench.call({.path = kMaps, .accept = kProtobufOrJson})->body, bench.get(kMaps)->body);
  auto list = bench.call({.path = kMaps, .accept = kAccept});
  EXPECT_EQ(count_protobuf_items(list->body), 1);
  EXPECT_NE(list->header("warning").find("later"), std::string_view::npos);
}

TEST(ProtobufAnswers, BecomeJsonIfTheHistoryEndsWhileAListIsMeasured) {
  Bench bench;
  const std::string value(500'000, 'x');
  for (int i = 0; i < 12; ++i)
    bench.create(kMaps, config_map("old" + std::to_string(i), value));
  Answer answer;
  answer.has_memory = false;
  bench.begin({.path = kMaps, .accept = kProtobufOrJson}, answer);
  for (int i = 0; i < 8; ++i) {  // one slice of the list for each write
    bench.create(kMaps, config_map("new" + std::to_string(i), value));
    answer.has_memory = true;
    bench.drain(answer);
    answer.has_memory = false;
  }
  bench.settle();
  answer.has_memory = true;
  bench.drain(answer);
  bench.world.run_until([&] { return answer.finished; }, seconds(30));
  EXPECT_EQ(answer.header("content-type"), "application/json");
  EXPECT_TRUE(answer.body == bench.get(kMaps)->body);
}

TEST(ProtobufAnswers, AndJsonEventsAreNotMixedUp) {
  Bench bench;
  const std::string path = join({kMaps, "?watch=true"});
  auto binary = bench.begin({.path = path, .accept = kProtobufOrJson});
  auto text = bench.begin({.path = path});
  bench.settle();
  auto made =
      bench.call({.method = "POST", .path = kMaps, .body = config_map("a"), .accept = kAccept});
  bench.settle();
  EXPECT_TRUE(binary->body.ends_with(made->body));
  EXPECT_EQ(text->json()["type"].string(), "ADDED");
  bench.server->on_gone(*binary);
  bench.server->on_gone(*text);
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
