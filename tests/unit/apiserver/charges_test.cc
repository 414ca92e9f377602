// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/charges.h"

#include <gtest/gtest.h>

#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kConfigMaps = "/api/v1/namespaces/default/configmaps";

class ChargesTest : public testing::Test {
 protected:
  ChargesTest() {
    bench.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
                 R"({"metadata":{"name":"all-edit"},"roleRef":{"kind":"ClusterRole","name":"edit",
                 "apiGroup":"rbac.authorization.k8s.io"},"subjects":[{"kind":"Group","name":"team"}]})");
    bench.create(
        "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
        R"({"metadata":{"name":"carol"},"roleRef":{"kind":"ClusterRole","name":"cluster-admin",
                 "apiGroup":"rbac.authorization.k8s.io"},"subjects":[{"kind":"User","name":"carol"}]})");
    put("big", 200'000);
  }
  ~ChargesTest() override { bench.server.reset(); }
  void put(std::string_view name, size_t bytes) {
    ASSERT_EQ(
        bench
            .create(kConfigMaps, join({R"({"metadata":{"name":")", name, R"("},"data":{"a":")",
                                       std::string(bytes, 'x'), "\"}}"}))
            ->status,
        201);
  }
  static Ask as(std::string_view user, std::string_view path) {
    return {.path = path, .user = user, .groups = {user == "carol" ? "other" : "team"}};
  }
  Answer& open(const Ask& ask, bool is_stuck = false) {
    Answer& answer = answers.emplace_back();
    answer.stuck = is_stuck;
    bench.begin(ask, answer);
    return answer;
  }

  Bench bench;
  std::list<Answer> answers;
};

TEST_F(ChargesTest, OneUsersUnreadListsLeavePlacesForOthers) {
  for (int n = 0; n < 100; ++n)
    open(as("carol", kConfigMaps), true);
  EXPECT_EQ(bench.budget.reads.used_by(budget::reserved_owner("carol")), 64u);
  EXPECT_EQ(bench.call(as("bob", "/api"))->status, 200);
  EXPECT_EQ(bench.get("/api")->status, 200);
  const auto refused = bench.call(as("carol", "/api"));
  EXPECT_EQ(refused->status, 429);
  EXPECT_NE(refused->message().find("read requests in progress"), std::string_view::npos);
}

TEST_F(ChargesTest, AListThatIsNotReadEnds) {
  Answer& stuck = open({.path = kConfigMaps}, true);
  bench.world.run_for(seconds(59));
  EXPECT_FALSE(stuck.finished);
  bench.world.run_for(seconds(62));
  EXPECT_TRUE(stuck.aborted);
  EXPECT_EQ(bench.budget.reads.used(), 0u);
}

TEST_F(ChargesTest, OneUsersWatchesLeaveRoomForOthers) {
  const std::string watch =
      join({kConfigMaps, "?watch=1&sendInitialEvents=false&resourceVersionMatch=NotOlderThan"});
  bench.create(
      "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
      R"({"metadata":{"name":"view"},"roleRef":{"kind":"ClusterRole","name":"system:aggregate-to-view",
               "apiGroup":"rbac.authorization.k8s.io"},"subjects":[{"kind":"Group","name":"team"}]})");
  for (int n = 0; n < 2048; ++n)
    ASSERT_EQ(open(as("mallory", watch)).status, 200) << n;
  EXPECT_EQ(open(as("mallory", watch)).status, 429);
  EXPECT_EQ(open(as("bob", watch)).status, 200);
  EXPECT_EQ(open({.path = watch}).status, 200);
}

TEST_F(ChargesTest, AnAnswerIsMadeOnlyOnceItsMemoryIsReserved) {
  for (const std::string& path :
       {join({kConfigMaps, "/big"}), std::string(kConfigMaps), std::string("/openapi/v2")}) {
    Answer& answer = answers.emplace_back();
    answer.has_memory = false;
    bench.begin({.path = path}, answer);
    bench.settle();
    EXPECT_EQ(answer.status, 0) << path;
    answer.has_memory = true;
    bench.drain(answer);
    bench.settle();
    EXPECT_TRUE(answer.finished) << path;
    EXPECT_GT(answer.body.size(), 200'000u) << path;
  }
}

TEST_F(ChargesTest, AWatchThatWaitsForMemoryMissesNoEvent) {
  Answer& watch = open({.path = join({kConfigMaps, "?watch=1"})});
  bench.settle();
  watch.body.clear();
  watch.has_memory = false;
  put("first", 10);
  put("second", 10);
  bench.drain(watch);
  EXPECT_EQ(watch.body, "");
  watch.has_memory = true;
  bench.drain(watch);
  put("third", 10);
  const std::vector<std::string_view> events = split(trim(watch.body), '\n');
  ASSERT_EQ(events.size(), 3u);
  EXPECT_NE(events[0].find("first"), std::string_view::npos);
  EXPECT_NE(events[1].find("second"), std::string_view::npos);
}

TEST_F(ChargesTest, SmallPatchesOfALargeObjectTakeTurns) {
  put("huge", 1'000'000);
  const std::string path = join({kConfigMaps, "/huge"});
  for (int n = 0; n < 12; ++n) {
    const std::string patch = join({R"({"data":{"n":")", std::to_string(n), "\"}}"});
    open({.method = "PATCH", .path = path, .body = patch, .type = "application/merge-patch+json"});
  }
  EXPECT_LT(bench.budget.memory.used(), size_t{14} << 20);
  bench.world.run_for(seconds(10));
  for (const Answer& each : answers)
    EXPECT_EQ(each.status, 200);
  EXPECT_EQ(bench.budget.memory.used(), 0u);
}

TEST_F(ChargesTest, AnAddressMayPresentOnlySoManyForgedTokens) {
  const auto forged = [&](std::string address, const char* token = "Bearer a.b.c") {
    http::Request request =
        request_of({.path = "/api", .user = "", .headers = {{"authorization", token}}});
    request.peer_address = std::move(address);
    bench.server->on_request(std::move(request), answers.emplace_back());
    return answers.back().status;
  };
  for (int n = 0; n < 50; ++n)
    ASSERT_EQ(forged("192.0.2.1"), 401);
  EXPECT_EQ(forged("192.0.2.1"), 429);
  EXPECT_EQ(forged("192.0.2.1", "Bearer no.jwt"), 401);
  EXPECT_EQ(forged("192.0.2.2"), 401);
}

}  // namespace
}  // namespace coracle::apiserver
