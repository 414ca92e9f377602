// SPDX-License-Identifier: GPL-2.0-or-later
// The provisioner and the controller of replicated volumes, with the test in the role of the nodes.
#include <gtest/gtest.h>

#include "api/conditions.h"
#include "api/pod/volume_transfer.h"
#include "base/bytes.h"
#include "controllers/rows.h"
#include "storage/api/replication.h"
#include "storage/controller/rows.h"
#include "tests/unit/controllers/census_of.h"
#include "tests/unit/controllers/manifest.h"

namespace coracle::controllers {
namespace {

class ReplicatedTest : public ::testing::Test, Ages, Memories, port::Random {
 protected:
  ReplicatedTest() {
    for (const char* name : {"a", "b", "c"})
      put_node(name);
    put("storageclass replicated by=replicated.coracle.io");
  }

  void put(const std::string& line) { ASSERT_TRUE(testing::put_line(cluster, line)) << line; }
  void put_node(std::string_view name,
                std::string_view ready = "True",
                std::string_view drbd = "available") {
    put(join({"node ", name, " ready=", ready, " annotations=coracle.io/replication:", drbd,
              R"( status={"allocatable":{"ephemeral-storage":"10Gi"}})"}));
  }
  void put_pod(std::string_view node, std::string_view more = "") {
    put(join(
        {"pod d/on-", node, more,
         R"( spec={"volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"data"}}],"nodeName":")",
         node, "\"}"}));
  }
  void put_claim_for_a(std::string_view name) {
    put(join({"persistentvolumeclaim d/", name,
              " class=replicated annotations=volume.kubernetes.io/selected-node:a"}));
  }
  void settle() {
    for (uint64_t before = 0; std::exchange(before, cluster.version()) != cluster.version();) {
      ASSERT_LT(cluster.version(), 1000U);
      for (const api::ObjectRef& object : cluster.all()) {
        if (&object->kind() != &api::kPersistentVolume &&
            &object->kind() != &api::kPersistentVolumeClaim)
          continue;
        for (const Controller* each : {&kVolumeBindingController, &kVolumeProtectionController,
                                       &kReplicatedProvisioner, &kReplicatedVolumeController})
          run(*each, {&object->kind(), std::string(object->ns()), std::string(object->name())});
      }
    }
  }
  api::ObjectRef volume(std::string_view claim = "data") {
    return cluster.get(api::kPersistentVolume, {}, join({"pvc-", claim, "-uid"}));
  }
  api::ReplicationRecord record(std::string_view claim = "data") {
    return api::replication_of(*volume(claim)).value();
  }
  void store(const api::ReplicationRecord& next) {
    ASSERT_TRUE(cluster.apply(api::replication_call(*volume(), next)));
    settle();
  }
  void make_replicas_on_a_and_b() {
    put("persistentvolumeclaim d/data class=replicated");
    settle();
    api::ReplicationRecord next = record();
    next.is_formatted = true;
    for (api::Replica& replica : next.replicas)
      replica = {replica.node, replica.id, true, "s", "", {.is_connected = true}};
    store(next);
  }
  std::string state() {
    const Parsed claim = parse(cluster.get(api::kPersistentVolumeClaim, "d", "data"));
    return std::string(api::find_condition(claim.node["status"], "Replicated")["reason"].string());
  }
  void delete_node(const char* name) {
    cluster.remove(*cluster.get(api::kNode, {}, name));
    settle();
  }

  testing::Cluster cluster{Wall{1'700'000'000'000'000'000}};
  std::string events;

  // Returns whether the plan asks for another one.
  bool run(const Controller& controller, const api::Key& key) {
    const Census census = testing::census_of(cluster);
    Now now{cluster, cluster.now, *this, census, ""};
    now.random = this;
    now.memories = this;
    const api::Plan plan = controller.plan(now, key).value();
    for (const api::Call& call : plan.calls)
      static_cast<void>(cluster.apply(call));
    for (const api::Note& note : plan.notes)
      events += note.message + "\n";
    return plan.again_after.has_value();
  }

 private:
  Memory& of(const api::Key& key) override { return memories_[key]; }
  Duration since_change(const api::Object&) const override { return {}; }
  void fill(char* out, size_t bytes) override { std::fill_n(out, bytes, 'r'); }

  std::map<api::Key, Memory> memories_;
};

TEST_F(ReplicatedTest, AClaimStaysPendingWithTheReason) {
  put_node("b", "True", "no-DRBD");
  put_node("c", "Unknown");
  put("persistentvolumeclaim d/data class=replicated");
  put("persistentvolumeclaim d/huge class=replicated size=8Ei");
  put("persistentvolumeclaim d/shared class=replicated access=ReadWriteMany");
  settle();
  EXPECT_FALSE(volume());
  for (const char* text : {"two nodes; b: no-DRBD; c: it is not ready",
                           "a: its data disk is too small", "only ReadWriteOnce"})
    EXPECT_NE(events.find(text), std::string::npos) << events;
  put_node("c");
  settle();
  EXPECT_EQ(record().replicas[1].node, "c");
  EXPECT_FALSE(volume("huge") || volume("shared"));
}

TEST_F(ReplicatedTest, ManyImpossibleClaimsDoNotHoldUpAnother) {
  for (int i = 0; i < 1500; ++i)
    put(join({"persistentvolumeclaim a/c", std::to_string(i), " class=replicated size=8Ei"}));
  put("persistentvolumeclaim d/data class=replicated "
      "annotations=volume.kubernetes.io/storage-provisioner:replicated.coracle.io");
  EXPECT_TRUE(run(kReplicatedProvisioner, {}));
  EXPECT_FALSE(volume());
  EXPECT_TRUE(run(kReplicatedProvisioner, {}));
  EXPECT_TRUE(volume());
}

TEST_F(ReplicatedTest, VolumesGetPortsOfTheirOwnAndSpread) {
  put("persistentvolumeclaim d/data class=replicated");
  put("persistentvolumeclaim d/more class=replicated");
  settle();
  EXPECT_NE(record().port(), record("more").port());
  EXPECT_EQ(record("more").replicas[0].node, "c");
}

TEST_F(ReplicatedTest, TheClaimsOfOnePodShareTheirNodes) {
  put_node("d");
  put(R"(pod d/db spec={"volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"data"}},)"
      R"({"name":"w","persistentVolumeClaim":{"claimName":"more"}}]})");
  put_claim_for_a("data");
  put_claim_for_a("more");
  settle();
  EXPECT_EQ(record().replicas[1].node + record("more").replicas[1].node, "bb");
  delete_node("b");
  EXPECT_EQ(record().replicas[1].node + record("more").replicas[1].node, "cc");
}

TEST_F(ReplicatedTest, TheSecondReplicaIsWhereThePodCanRun) {
  put_node("c", "True labels=role:db");
  put(R"(pod d/db spec={"nodeSelector":{"role":"db"},)"
      R"("volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"data"}}]})");
  put_claim_for_a("data");
  settle();
  EXPECT_EQ(record().replicas[1].node, "c");
}

TEST_F(ReplicatedTest, TheSecondReplicaPrefersTheSameArchitecture) {
  put_node("b", "True labels=kubernetes.io/arch:arm");
  put_claim_for_a("data");
  settle();
  EXPECT_EQ(record().replicas[1].node, "c");
}

TEST_F(ReplicatedTest, ASelectedNodeWithoutRoomIsGivenUp) {
  put("node a ready=True annotations=coracle.io/replication:available");
  put_claim_for_a("data");
  settle();
  ASSERT_TRUE(volume());
  EXPECT_EQ(record().on("a"), nullptr);
}

TEST_F(ReplicatedTest, ThePrimaryMovesOnlyWhenItsPodIsGoneOrFenced) {
  make_replicas_on_a_and_b();
  put_pod("b");
  settle();
  put_pod("a");
  put_node("b", "Unknown");
  settle();
  EXPECT_EQ(record().primary, "b");
  EXPECT_EQ(state(), "Degraded");
  put_node("b");
  put_pod("b", " deleting");
  settle();
  EXPECT_EQ(record().primary, "b");
  put_node("b", "Unknown");
  settle();
  EXPECT_EQ(record().primary, "a");
}

TEST_F(ReplicatedTest, AFreeVolumeGoesToTheTargetOfAnImportBeforeAPod) {
  make_replicas_on_a_and_b();
  json::Tree tree;
  api::write_transfer(tree.make_object(), {.kind = api::TransferKind::kReplace,
                                           .phase = api::TransferPhase::kCopying,
                                           .id = "01",
                                           .from = "b",
                                           .to = "b"});
  api::Call call = api::replication_call(*volume(), record());
  call.body = json::write(tree.root());
  ASSERT_TRUE(cluster.apply(call));
  put_pod("a");
  settle();
  EXPECT_EQ(record().primary, "b");
}

TEST_F(ReplicatedTest, AnOutdatedReplicaIsNeverPrimaryAndTheCurrentOneNeverReplaced) {
  make_replicas_on_a_and_b();
  api::ReplicationRecord next = record();
  next.on("b")->is_current = false;
  store(next);
  put_pod("b");
  delete_node("a");
  EXPECT_EQ(record(), next);
  EXPECT_EQ(state(), "Unavailable");
}

TEST_F(ReplicatedTest, ADeletedNodeIsReplacedAndLosesItsSecret) {
  make_replicas_on_a_and_b();
  EXPECT_EQ(state(), "InSync");
  const std::string former = record().secret_name(volume()->name());
  EXPECT_TRUE(cluster.get(api::kSecret, "kube-system", former));
  delete_node("a");
  EXPECT_EQ(record().replicas[0].node, "c");
  EXPECT_FALSE(record().is_current_on("c"));
  EXPECT_FALSE(cluster.get(api::kSecret, "kube-system", former));
  EXPECT_TRUE(cluster.get(api::kSecret, "kube-system", record().secret_name(volume()->name())));
}

TEST_F(ReplicatedTest, AVolumeGoesWhenBothNodesHaveRemovedTheirFiles) {
  make_replicas_on_a_and_b();
  ASSERT_TRUE(cluster.apply(delete_call(*volume())));
  settle();
  EXPECT_FALSE(record().is_deleted) << "its claim is still there";
  cluster.remove(*cluster.get(api::kPersistentVolumeClaim, "d", "data"));
  settle();
  api::ReplicationRecord next = record();
  EXPECT_TRUE(next.is_deleted);
  next.on("a")->report.is_removed = true;
  store(next);
  EXPECT_TRUE(volume());
  delete_node("b");
  EXPECT_FALSE(volume());
}

TEST_F(ReplicatedTest, ANodeCannotPromoteItselfOrChangeTheMembers) {
  make_replicas_on_a_and_b();
  api::ReplicationRecord before = record();
  before.on("b")->is_current = false;
  const auto may = [&before](const char* node, void (*change)(api::ReplicationRecord&)) {
    api::ReplicationRecord after = before;
    ++after.revision;
    change(after);
    return api::is_change_allowed(before, after, node);
  };
  EXPECT_TRUE(may("a", [](auto& next) { next.on("b")->is_current = true; }));
  EXPECT_FALSE(may("b", [](auto& next) { next.on("b")->is_current = true; }));
  EXPECT_FALSE(may("b", [](auto& next) { next.on("a")->is_current = false; }));
  EXPECT_FALSE(may("b", [](auto& next) { next.writer = "b"; }));
  EXPECT_FALSE(may("a", [](auto& next) { next.primary = "a"; }));
  EXPECT_FALSE(may("a", [](auto& next) { next.is_formatted = false; }));
  EXPECT_FALSE(may("a", [](auto& next) { next.is_deleted = true; }));
  EXPECT_FALSE(may("a", [](auto& next) { next.on("b")->address = "192.0.2.9"; }));
  EXPECT_FALSE(may("c", [](auto&) {}));
}

}  // namespace
}  // namespace coracle::controllers
