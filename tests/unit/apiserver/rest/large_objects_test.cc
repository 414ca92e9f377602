// SPDX-License-Identifier: GPL-2.0-or-later
// Objects as large as upstream takes them, and reading many without holding up the event loop.
#include <cstddef>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "json/item_layout.h"
#include "port/clock.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

// Counts the turns of the loop until an answer contains `end`.
struct TurnCounter final : port::TurnEnd {
  TurnCounter(port::Clock& clock_in, const Answer& answer_in, std::string_view end_in)
      : clock(clock_in),
        answer(answer_in),
        end(end_in) {}
  bool is_done() const { return answer.body.find(end) != std::string::npos; }
  void on_turn_end() override {
    if (!is_done() && ++turns < 1000) clock.at_turn_end(*this);
  }
  port::Clock& clock;
  const Answer& answer;
  std::string_view end;
  size_t turns = 0;
};

TEST(LargeObjects, AreReadOneATurnHoweverLittleIsSent) {
  constexpr size_t kObjects = 12;
  Bench bench;
  for (size_t at = 0; at < kObjects; ++at)
    bench.create(kMaps, config_map("m" + std::to_string(at), std::string(200'000, 'x')));
  const auto turns = [&](std::string_view query, std::string_view accept, std::string_view end) {
    const auto answer = bench.begin({.path = join({kMaps, query}), .accept = accept});
    TurnCounter counter(bench.machine.clock(), *answer, end);
    bench.machine.clock().at_turn_end(counter);
    bench.world.run_until([&] { return answer->finished; }, seconds(30));
    EXPECT_TRUE(counter.is_done()) << query << answer->body.substr(0, 200);
    return counter.turns;
  };
  EXPECT_GE(turns("?labelSelector=no", {}, "]}\n"), kObjects - 1);
  EXPECT_GE(turns("", "application/json;as=Table;v=v1;g=meta.k8s.io", "]}\n"), kObjects - 1);
  EXPECT_GE(turns("?labelSelector=no&watch=1&timeoutSeconds=5&allowWatchBookmarks=true"
                  "&sendInitialEvents=true&resourceVersionMatch=NotOlderThan",
                  {}, "initial-events-end"),
            kObjects - 1);
}

TEST(LargeObjects, PatchesCannotAddMoreKeysThanCanBeParsed) {
  Bench bench;
  bench.create(kMaps, config_map("keys", ""));
  const auto add_keys = [&](int first) {
    std::string members;
    for (int key = first; key < first + 70'000; ++key)
      members += join({members.empty() ? "\"" : ",\"", std::to_string(key), "\":\"\""});
    return bench.merge(join({kMaps, "/keys"}), join({R"({"data":{)", members, "}}"}));
  };
  ASSERT_EQ(add_keys(0)->status, 200);
  const auto refused = add_keys(70'000);
  ASSERT_EQ(refused->status, 413);
  EXPECT_NE(refused->message().find("131072 keys"), std::string_view::npos);
  EXPECT_EQ(bench.remove(join({kMaps, "/keys"}))->status, 200);
}

TEST(LargeObjects, OneOfTheLargestSizeCanBeFinalized) {
  Bench bench;
  constexpr std::string_view kRevisions = "/apis/apps/v1/namespaces/default/controllerrevisions";
  const std::string path = join({kRevisions, "/full"});
  const auto body = [](size_t bytes) {
    return join({R"({"metadata":{"name":"full","finalizers":["a/b","c/d"]},"data":{"a":")",
                 std::string(bytes, 'x'), "\"}}"});
  };
  size_t bytes = limits::kObjectBytesMax;
  while (bytes > limits::kObjectBytesMax - 1024 &&
         bench.create(kRevisions, body(bytes))->status == 413)
    bytes -= 16;
  EXPECT_EQ(bench.remove(path)->status, 200);
  EXPECT_EQ(bench.merge(path, R"({"metadata":{"labels":{"a":"b"}}})")->status, 413);
  EXPECT_EQ(bench.merge(path, R"({"metadata":{"finalizers":["c/d"]}})")->status, 200);
  EXPECT_EQ(bench.merge(path, R"({"metadata":{"finalizers":null}})")->status, 200);
  EXPECT_EQ(bench.get(path)->status, 404);
}

TEST(LargeObjects, OneThatIsTooLargeToChangeCanBeFinalized) {
  Bench bench;
  // A parsed value has 40 bytes, and fewer on 32 bits.
  bench.budget.request_bytes_max = budget::request_bytes_max(64 << 20) / 40 * sizeof(json::Item);
  constexpr std::string_view kRevisions = "/apis/apps/v1/namespaces/default/controllerrevisions";
  const std::string path = join({kRevisions, "/many"});
  std::string values = "0";
  for (int at = 0; at < 250'000; ++at)
    values += ",0";
  bench.create(
      kRevisions,
      join({R"({"metadata":{"name":"many","finalizers":["a/b"]},"data":{"a":[)", values, "]}}"}));
  EXPECT_EQ(bench.merge(path, R"({"metadata":{"labels":{"a":"b"}}})")->status, 413);
  EXPECT_EQ(bench.remove(path)->status, 200);
  EXPECT_EQ(bench.merge(path, R"({"metadata":{"finalizers":null}})")->status, 200);
  EXPECT_EQ(bench.get(path)->status, 404);
}

TEST(LargeObjects, ACollectionThatExceedsTheWatchHistoryIsDeletedWhole) {
  Bench bench;
  constexpr std::string_view kRevisions = "/apis/apps/v1/namespaces/default/controllerrevisions";
  for (const char* name : {"a", "b", "c", "d"}) {
    bench.create(kRevisions, join({R"({"metadata":{"name":")", name, R"("},"data":{"a":")",
                                   std::string(1'500'000, 'x'), "\"}}"}));
  }
  EXPECT_EQ(bench.remove(join({kRevisions, "?fieldSelector=metadata.name!%3Dc"}))->status, 200);
  EXPECT_EQ(bench.get(join({kRevisions, "/c"}))->status, 200);
  for (const char* name : {"/a", "/b", "/d"})
    EXPECT_EQ(bench.get(join({kRevisions, name}))->status, 404) << name;
}

TEST(LargeObjects, ADeletedPageThatExceedsTheWatchHistoryHasAContinueToken) {
  constexpr std::string_view kRevisions = "/apis/apps/v1/namespaces/default/controllerrevisions";
  Bench bench;
  for (const char name : std::string_view("abcdefghi")) {
    bench.create(kRevisions, join({R"({"metadata":{"name":")",
                                   {&name, 1},
                                   R"("},"data":{"a":")",
                                   std::string(1'500'000, 'x'),
                                   "\"}}"}));
  }
  std::string token;
  for (const size_t left : {6u, 3u, 0u}) {
    const auto page = bench.remove(join({kRevisions, "?limit=3&continue=", token}));
    ASSERT_EQ(page->status, 200) << page->message();
    token = page->json()["metadata"]["continue"].string();
    EXPECT_EQ(token.empty(), left == 0);
    EXPECT_EQ(bench.get(kRevisions)->json()["items"].size(), left);
  }
}

TEST(LargeObjects, EscapesDoNotCountAgainstTheSize) {
  Bench bench;
  std::string sent;
  std::string value;
  while (value.size() < 990'000) {
    sent += R"(<a b=\"c\">&\\u003c\\</a>\n)";
    value += "<a b=\"c\">&\\u003c\\</a>\n";
  }
  ASSERT_EQ(bench.create(kMaps, config_map("xml", sent))->status, 201);
  const auto read = bench.get(join({kMaps, "/xml"}));
  EXPECT_TRUE(read->json()["data"]["v"].string() == value);
  const auto same = bench.merge(join({kMaps, "/xml"}), "{}");
  EXPECT_EQ(same->json()["metadata"]["resourceVersion"].string(),
            read->json()["metadata"]["resourceVersion"].string());
  std::string quotes;
  while (quotes.size() < 2 * 990'000)
    quotes += "\\\"";
  EXPECT_EQ(bench.create(kMaps, config_map("quotes", quotes))->status, 201);
}

TEST(LargeObjects, AConfigMapMayHaveManyKeys) {
  Bench bench;
  std::string body = R"({"metadata":{"name":"keys"},"data":{"k":"")";
  for (size_t at = 0; at < 50'000; ++at)
    body += join({",\"", std::to_string(at), R"(":"")"});
  ASSERT_EQ(bench.create(kMaps, body + "}}")->status, 201);
  const auto patched = bench.merge(join({kMaps, "/keys"}), R"({"data":{"k":null}})");
  EXPECT_EQ(patched->json()["data"].size(), 50'000U);
}

}  // namespace
}  // namespace coracle::apiserver
