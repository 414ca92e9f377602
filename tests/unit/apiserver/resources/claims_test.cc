// SPDX-License-Identifier: GPL-2.0-or-later
// What concurrent writes rely on beside their own object holds through any servers.
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "tests/unit/apiserver/three_servers.h"

namespace coracle::apiserver {
namespace {

using ClaimsTest = ThreeServers;
using Counts = std::map<int, int>;

constexpr std::string_view kServices = "/api/v1/namespaces/default/services";

std::string service(std::string_view spec) {
  return join({R"({"metadata":{"generateName":"s-"},"spec":{"type":"NodePort",)", spec, "}}"});
}

TEST_F(ClaimsTest, AnAddressAndANodePortHaveOneOwner) {
  for (const std::string_view spec : {R"("clusterIP":"10.43.9.9","ports":[{"port":80}])",
                                      R"("ports":[{"port":80,"nodePort":30080}])"}) {
    Answers answers;
    for (const Id id : {1u, 2u, 3u, 1u, 2u, 3u})
      answers.push_back(begin(id, post(kServices, service(spec))));
    EXPECT_EQ(statuses(answers), (Counts{{201, 1}, {422, 5}})) << spec;
  }
}

TEST_F(ClaimsTest, ASmallRangeIsGivenOutToItsLastAddress) {
  options_.service_cidr = "10.43.0.0/27";
  for (const Id id : kAll)
    start_api(id);
  Answers answers;
  for (Id i = 0; i < 30; ++i)
    answers.push_back(begin(i % 3 + 1, post(kServices, service(R"("ports":[{"port":80}])"))));
  EXPECT_EQ(statuses(answers), (Counts{{201, 28}, {500, 2}}));
  std::set<std::string> addresses;
  for (const auto& answer : answers) {
    if (answer->status == 201) addresses.emplace(answer->json()["spec"]["clusterIP"].string());
  }
  EXPECT_EQ(addresses.size(), 28u);
}

TEST_F(ClaimsTest, AQuotaIsFilledExactly) {
  ASSERT_EQ(create(1, "/api/v1/namespaces/default/resourcequotas",
                   R"({"metadata":{"name":"q"},"spec":{"hard":{"pods":"7"}}})"),
            201);
  Answers answers;
  for (Id i = 0; i < 30; ++i)
    answers.push_back(begin(i % 3 + 1, post(kPods, pod("p" + std::to_string(i)))));
  EXPECT_EQ(statuses(answers), (Counts{{201, 7}, {403, 23}}));
}

TEST_F(ClaimsTest, EvictionsKeepTheBudget) {
  const std::string budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
  for (const Id id : kAll) {
    const std::string name = "p" + std::to_string(id);
    ASSERT_EQ(create(id, kPods, pod(name, R"(,"nodeName":"n")")), 201);
    const std::string_view ready =
        R"({"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}})";
    ASSERT_EQ(call(id, merge(join({kPods, "/", name, "/status"}), ready))->status, 200);
  }
  ASSERT_EQ(
      create(1, budgets, R"({"metadata":{"name":"b"},"spec":{"selector":{},"minAvailable":2}})"),
      201);
  ASSERT_EQ(call(1, merge(budgets + "/b/status", R"({"status":{"observedGeneration":1,
      "currentHealthy":3,"desiredHealthy":2,"expectedPods":3,"disruptionsAllowed":1}})"))
                ->status,
            200);
  Answers answers;
  for (const Id id : kAll) {
    answers.push_back(begin(id, post(join({kPods, "/p", std::to_string(id), "/eviction"}),
                                     R"({"apiVersion":"policy/v1","kind":"Eviction"})")));
  }
  EXPECT_EQ(statuses(answers), (Counts{{201, 1}, {429, 2}}));
}

TEST_F(ClaimsTest, NothingIsCreatedAfterItsNamespaceIsMarked) {
  int refused = 0;
  for (int round = 0; round < 20; ++round) {
    const std::string name = "n" + std::to_string(round);
    const std::string path = "/api/v1/namespaces/" + name;
    ASSERT_EQ(create(leader_, "/api/v1/namespaces", R"({"metadata":{"name":")" + name + "\"}}"),
              201);
    const auto created = begin(follower_, post(path + "/configmaps", config_map("late")));
    world_.run_for(milliseconds(round));
    const auto deleted = call(leader_, {.method = "DELETE", .path = path});
    finish(*created);
    refused += created->status == 403 ? 1 : 0;
    if (created->status == 403) continue;
    ASSERT_EQ(created->status, 201);
    EXPECT_LT(parse_unsigned(created->json()["metadata"]["resourceVersion"].string()),
              parse_unsigned(deleted->json()["metadata"]["resourceVersion"].string()));
  }
  EXPECT_GT(refused, 0);
  EXPECT_LT(refused, 20);
}

TEST_F(ClaimsTest, PatchesOfOneObjectAllSucceed) {
  ASSERT_EQ(create(1, kMaps, config_map("board")), 201);
  const std::string board = join({kMaps, "/board"});
  Answers answers;
  for (Id i = 0; i < 45; ++i)
    answers.push_back(
        begin(i % 3 + 1, merge(board, R"({"data":{"k)" + std::to_string(i) + R"(":"1"}})")));
  EXPECT_EQ(statuses(answers), (Counts{{200, 45}}));
  EXPECT_EQ(call(2, {.path = board})->json()["data"].size(), 46u);
}

TEST_F(ClaimsTest, WritersOnTheLeaderDoNotStarveASlowFollower) {
  ASSERT_EQ(create(1, kMaps, config_map("board")), 201);
  const std::string board = join({kMaps, "/board"});
  sync_takes(leader_, milliseconds(10));
  sync_takes(other_, milliseconds(10));
  sync_takes(follower_, milliseconds(50));
  const auto slow = begin(follower_, merge(board, R"({"data":{"slow":"1"}})"));
  int rounds = 0;
  for (; !slow->finished && rounds < 200; ++rounds)
    call(leader_, merge(board, R"({"data":{"v":"r)" + std::to_string(rounds) + "\"}}"));
  EXPECT_EQ(slow->status, 200);
  EXPECT_LT(rounds, 200);
}

constexpr std::string_view kClaimNodes = "/api/v1/nodes";

std::string node_with(std::string_view name, std::string_view range) {
  return join({R"({"metadata":{"name":")", name, R"("},"spec":{"podCIDR":")", range, R"("}})"});
}

TEST_F(ClaimsTest, PodRangesDoNotOverlapWhoeverWritesThem) {
  const std::vector<std::string_view> rounds[] = {
      {"10.42.1.0/24", "10.42.1.0/24", "10.42.1.0/24"},
      {"10.42.2.0/23", "10.42.3.0/24", "10.42.3.128/25"}};
  int count = 0;
  for (const auto& ranges : rounds) {
    Answers answers;
    for (const Id id : kAll) {
      const std::string body = node_with("n" + std::to_string(++count), ranges[id - 1]);
      answers.push_back(begin(id, post(kClaimNodes, body)));
    }
    EXPECT_EQ(statuses(answers), (Counts{{201, 1}, {409, 2}})) << ranges[0];
  }
  ASSERT_EQ(create(1, kClaimNodes, R"({"metadata":{"name":"late"}})"), 201);
  const auto refused =
      call(2, merge("/api/v1/nodes/late", R"({"spec":{"podCIDR":"10.42.1.0/24"}})"));
  EXPECT_EQ(refused->json()["details"]["causes"].first()["reason"].string(),
            "CIDRAlreadyAllocated");
}

TEST_F(ClaimsTest, APoolAddressHasOneOwner) {
  constexpr std::string_view kIngress = R"("loadBalancer":{"ingress":[{"ip":"192.0.2.200"}]})";
  const std::string pooled = join(
      {R"({"status":{)", kIngress,
       R"(,"conditions":[{"type":"coracle.io/PoolAddresses","status":"True","reason":"Assigned",)"
       R"("message":"192.0.2.200","lastTransitionTime":"2026-01-01T00:00:00Z"}]}})"});
  const auto status = [](Id id) { return join({kServices, "/s", std::to_string(id), "/status"}); };
  for (const Id id : {1u, 2u, 3u, 4u}) {
    ASSERT_EQ(create(1, kServices,
                     join({R"({"metadata":{"name":"s)", std::to_string(id),
                           R"("},"spec":{"type":"LoadBalancer","ports":[{"port":80}]}})"})),
              201);
  }
  Answers answers;
  for (const Id id : kAll)
    answers.push_back(begin(id, merge(status(id), pooled)));
  EXPECT_EQ(statuses(answers), (Counts{{200, 1}, {409, 2}}));
  EXPECT_EQ(call(1, merge(status(4), join({R"({"status":{)", kIngress, "}}"})))->status, 409);
}

TEST_F(ClaimsTest, AFreeAddressOfThePoolHasOneOwnerWhoeverWritesIt) {
  options_.pool = *api::AddressPool::parse(std::vector<std::string>{"192.0.2.200-192.0.2.205"});
  for (const Id id : kAll)
    start_api(id);
  ASSERT_EQ(create(1, kClaimNodes,
                   R"({"metadata":{"name":"n"},"status":{"addresses":[{"type":"InternalIP",)"
                   R"("address":"192.0.2.201"}]}})"),
            201);
  for (const Id id : kAll) {
    ASSERT_EQ(create(1, kServices,
                     join({R"({"metadata":{"name":"s)", std::to_string(id),
                           R"("},"spec":{"type":"LoadBalancer","ports":[{"port":80}]}})"})),
              201);
  }
  const auto give_to_all = [&](std::string_view address) {
    const std::string body =
        join({R"({"status":{"loadBalancer":{"ingress":[{"ip":")", address, R"("}]}}})"});
    Answers answers;
    for (const Id id : kAll)
      answers.push_back(
          begin(id, merge(join({kServices, "/s", std::to_string(id), "/status"}), body)));
    return statuses(answers);
  };
  EXPECT_EQ(give_to_all("192.0.2.205"), (Counts{{200, 1}, {409, 2}}));
  EXPECT_EQ(give_to_all("192.0.2.205"), (Counts{{200, 1}, {409, 2}}));  // It is stored by now.
  EXPECT_EQ(give_to_all("192.0.2.201"), (Counts{{200, 3}}));            // a node's
  EXPECT_EQ(give_to_all("192.0.2.99"), (Counts{{200, 3}}));             // another balancer's
}

TEST_F(ClaimsTest, DuplicatesOfAnEarlierReleaseAreRepaired) {
  const std::string spec = R"("clusterIP":"10.43.9.9","ports":[{"port":80,"nodePort":30080}])";
  ASSERT_EQ(create(leader_, kServices,
                   R"({"metadata":{"name":"one"},"spec":{"type":"NodePort",)" + spec + "}}"),
            201);
  ASSERT_EQ(create(leader_, kClaimNodes, node_with("one", "10.42.7.0/24")), 201);
  for (const auto& [kind, ns] :
       {std::pair(&api::kService, "default"), std::pair(&api::kNode, "")}) {
    std::string text(group_.store(leader_).get(*kind, ns, "one")->text());
    text.replace(text.find("\"one\""), 5, "\"two\"");
    static_cast<void>(
        group_.store(leader_).propose({store::Operation::kPut, kind, ns, "two", text}, {}));
  }
  world_.run_for(seconds(1));
  kill_and_start(follower_);
  world_.run_for(seconds(60));
  const std::string events = call(leader_, {.path = "/api/v1/namespaces/default/events"})->body;
  EXPECT_NE(events.find("cluster IP 10.43.9.9 is also assigned to Service default/one"),
            std::string::npos);
  EXPECT_NE(events.find("PortAlreadyAllocated"), std::string::npos);
  EXPECT_NE(events.find("CIDRAlreadyAllocated"), std::string::npos);
  const auto one = call(other_, {.path = join({kServices, "/one"})});
  EXPECT_EQ(one->json()["spec"]["clusterIP"].string(), "10.43.9.9");
  EXPECT_EQ(one->json()["spec"]["ports"].first()["nodePort"].integer(), 30080);
  const auto two = call(other_, {.path = join({kServices, "/two"})});
  EXPECT_NE(two->json()["spec"]["clusterIP"].string("10.43.9.9"), "10.43.9.9");
  EXPECT_GT(two->json()["spec"]["ports"].first()["nodePort"].integer(), 0);
  EXPECT_NE(two->json()["spec"]["ports"].first()["nodePort"].integer(), 30080);
  EXPECT_EQ(call(1, {.path = "/api/v1/nodes/one"})->json()["spec"]["podCIDR"].string(),
            "10.42.7.0/24");
  EXPECT_FALSE(call(1, {.path = "/api/v1/nodes/two"})->json()["spec"]["podCIDR"]);
}

}  // namespace
}  // namespace coracle::apiserver
