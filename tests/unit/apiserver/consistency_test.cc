// SPDX-License-Identifier: GPL-2.0-or-later
// No server answers from a state that is older than an acknowledged write.
#include <memory>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "tests/sim/filler.h"
#include "tests/unit/apiserver/three_servers.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kDoor = "/api/v1/namespaces/default/configmaps/door";
constexpr std::string_view kBindings =
    "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings";
constexpr std::string_view kBinding = R"({"metadata":{"name":"eve"},
    "roleRef":{"kind":"ClusterRole","name":"cluster-admin"},"subjects":[{"kind":"User","name":"eve"}]})";

class ConsistencyTest : public ThreeServers {
 protected:
  std::string door(Id id) {
    return std::string(call(id, {.path = kDoor})->json()["data"]["v"].string());
  }
  static Ask as_eve(Ask ask) {
    ask.user = "eve";
    ask.groups = {};
    return ask;
  }
  // The others elect a leader and acknowledge `write`; the former leader has not run since.
  void depose_leader_and(const Ask& write) {
    group_.peer(leader_).machine->clock().set_rate(100);
    group_.net().cut_off(leader_);
    ASSERT_TRUE(world_.run_until([&] { return group_.leader()->id != leader_; }, seconds(20)));
    ASSERT_LT(call(group_.leader()->id, write)->status, 300);
    ASSERT_NE(group_.store(leader_).leading_term(), 0u);
    group_.peer(leader_).machine->clock().set_rate(1000);
  }
};

TEST_F(ConsistencyTest, ASlowLeaderKnowsWhatAFollowerAcknowledged) {
  sync_takes(leader_, milliseconds(200));
  ASSERT_EQ(create(follower_, kMaps, config_map("door", "closed")), 201);
  EXPECT_EQ(call(leader_, merge(kDoor, R"({"data":{"w":"1"}})"))->status, 200);
  ASSERT_EQ(call(follower_, merge(kDoor, R"({"data":{"v":"open"}})"))->status, 200);
  ASSERT_EQ(call(leader_, merge(kDoor, R"({"data":{"v":"closed"}})"))->status, 200);
  EXPECT_EQ(door(other_), "closed");
  ASSERT_EQ(call(follower_, {.method = "DELETE", .path = kDoor})->status, 200);
  EXPECT_EQ(create(leader_, join({kMaps, "?dryRun=All"}), config_map("door")), 201);
  ASSERT_EQ(create(follower_, kBindings, kBinding), 201);
  EXPECT_EQ(call(leader_, as_eve(post(kMaps, config_map("door"))))->status, 201);
}

TEST_F(ConsistencyTest, ADeposedLeaderGivesNoAnswerOfItsOwn) {
  ASSERT_EQ(create(leader_, kMaps, config_map("door", "closed")), 201);
  depose_leader_and(merge(kDoor, R"({"data":{"v":"open"}})"));
  Answers answers;
  answers.push_back(begin(leader_, merge(kDoor, R"({"data":{"v":"closed"}})")));
  answers.push_back(begin(leader_, post(kMaps, config_map("door"))));
  answers.push_back(begin(leader_, {.method = "DELETE", .path = join({kMaps, "/absent"})}));
  answers.push_back(begin(leader_, {.path = "/apis/example.com/v1/things?resourceVersion=0"}));
  answers.push_back(begin(leader_, {.path = "/apis"}));
  answers.push_back(begin(leader_, as_eve({.path = kDoor})));
  EXPECT_EQ(statuses(answers), (std::map<int, int>{{503, 6}}));
}

TEST_F(ConsistencyTest, ADeposedLeaderThatReturnsCarriesOutTheWrite) {
  ASSERT_EQ(create(leader_, kMaps, config_map("door", "closed")), 201);
  depose_leader_and(merge(kDoor, R"({"data":{"v":"open"}})"));
  const auto answer = begin(leader_, merge(kDoor, R"({"data":{"v":"closed"}})"));
  group_.net().heal();
  finish(*answer);
  EXPECT_EQ(answer->status, 200);
  EXPECT_EQ(door(other_), "closed");
}

TEST_F(ConsistencyTest, ARestartedServerHonoursARevocationThatItHasSeen) {
  const std::string cached = join({kMaps, "?resourceVersion=0"});
  ASSERT_EQ(create(leader_, kBindings, kBinding), 201);
  ASSERT_EQ(call(follower_, {.method = "DELETE", .path = join({kBindings, "/eve"})})->status, 200);
  ASSERT_EQ(call(follower_, as_eve({.path = cached}))->status, 403);
  group_.net().cut_off(follower_);
  kill_and_start(follower_);
  ASSERT_TRUE(group_.store(follower_).get(api::kRoleBinding, "default", "eve"))
      << "the restart should resume exactly one batch back";
  EXPECT_EQ(call(follower_, as_eve({.path = cached}))->status, 503);
  EXPECT_EQ(call(follower_, {.path = "/livez"})->status, 200);
  const auto write = begin(follower_, as_eve(post(kMaps, config_map("late"))));
  group_.net().heal();
  finish(*write);
  EXPECT_EQ(write->status, 403);
}

TEST_F(ConsistencyTest, AServerWithoutQuorumAnswersInTime) {
  const auto watch = begin(follower_, {.path = join({kMaps, "?watch=1"})});
  world_.run_for(seconds(1));
  group_.net().cut_off(follower_);
  const auto write = begin(follower_, post(kMaps, config_map("early")));
  const auto impatient = begin(follower_, {.path = join({kMaps, "?timeout=500ms"})});
  world_.run_for(milliseconds(700));
  EXPECT_EQ(impatient->status, 503);
  world_.run_for(milliseconds(4300));
  EXPECT_EQ(write->status, 503);
  world_.run_for(seconds(5));
  EXPECT_TRUE(watch->finished);
  Answers late;
  late.push_back(begin(follower_, post(kMaps, config_map("late"))));
  late.push_back(begin(follower_, {.path = join({kMaps, "?watch=1&resourceVersion=0"})}));
  world_.run_for(seconds(5));
  EXPECT_EQ(late[0]->status, 503);
  EXPECT_EQ(late[1]->status, 503);
  EXPECT_EQ(call(follower_, {.path = join({kMaps, "?resourceVersion=0"})})->status, 200);
  group_.net().heal();
  ASSERT_TRUE(group_.settle_all());
  EXPECT_EQ(call(follower_, {.path = join({kMaps, "/late"})})->status, 404);
}

TEST_F(ConsistencyTest, AWatchEndsWith410WhenASnapshotReplacesTheState) {
  const auto watch = begin(follower_, {.path = join({kMaps, "?watch=1"})});
  world_.run_for(seconds(1));
  group_.peer(follower_).machine->clock().set_rate(1);  // it must not notice the partition
  group_.net().cut_off(follower_);
  world_.run_for(seconds(2));
  const uint64_t snapshots = group_.net().snapshots();
  for (size_t i = 0; i < 20; ++i)
    ASSERT_EQ(create(leader_, kMaps, config_map("m" + std::to_string(i), sim::filler(30'000))),
              201);
  group_.peer(follower_).machine->clock().set_rate(1000);
  group_.net().heal();
  ASSERT_TRUE(group_.settle_all());
  ASSERT_GT(group_.net().snapshots(), snapshots);
  EXPECT_TRUE(watch->finished);
  EXPECT_NE(watch->body.find(R"("code":410)"), std::string::npos);
}

TEST_F(ConsistencyTest, ALeaderWhoseDiskHangsHandsOverAndIsNotReady) {
  sync_takes(leader_, seconds(2000));
  const auto hanging = begin(leader_, post(kMaps, config_map("first")));
  world_.run_for(seconds(10));
  ASSERT_NE(group_.leader(), nullptr);
  EXPECT_NE(group_.leader()->id, leader_);
  EXPECT_EQ(hanging->status, 504);
  EXPECT_EQ(call(leader_, {.path = "/readyz"})->status, 500);
  EXPECT_EQ(call(leader_, {.path = "/readyz/etcd"})->status, 500);
  EXPECT_EQ(call(follower_, {.path = "/readyz/etcd"})->status, 200);
  const auto rest = call(leader_, {.path = "/readyz?verbose&exclude=etcd&exclude=quorum"});
  EXPECT_EQ(rest->status, 200) << rest->body;
  EXPECT_NE(rest->body.find("[+]store excluded: ok\n"), std::string::npos) << rest->body;
  EXPECT_EQ(call(leader_, {.path = kMaps})->status, 503);
  const Id successor = group_.leader()->id;
  world_.run_for(seconds(60));
  EXPECT_EQ(group_.leader()->id, successor);
  EXPECT_EQ(create(follower_, kMaps, config_map("second")), 201);
}

TEST_F(ConsistencyTest, AFailedSyncFailsLivez) {
  port_sim::SimDisk& disk = group_.peer(follower_).machine->disk();
  disk.faults().io_error_at = disk.platter().operations() + 1;
  ASSERT_EQ(create(leader_, kMaps, config_map("first")), 201);
  world_.run_for(seconds(1));
  EXPECT_EQ(call(follower_, {.path = "/livez"})->status, 500);
  EXPECT_EQ(call(follower_, {.path = kMaps})->status, 503);
  EXPECT_EQ(call(leader_, {.path = "/livez"})->status, 200);
}

}  // namespace
}  // namespace coracle::apiserver
