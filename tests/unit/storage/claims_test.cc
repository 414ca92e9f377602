// SPDX-License-Identifier: GPL-2.0-or-later
// Pods with claims: what they wait for, where their volumes lie, and how those go.
#include <gtest/gtest.h>

#include "tests/unit/node/agent_fixture.h"
#include "tests/unit/storage/mount_tables.h"

namespace coracle::node {
namespace {

constexpr const char* kClaiming = R"(
metadata: {name: web, namespace: default}
spec:
  nodeName: gw-1
  terminationGracePeriodSeconds: 1
  securityContext: {fsGroup: 3000}
  containers: [{name: web, image: busybox, volumeMounts: [{name: d, mountPath: /d}]}]
  volumes: [{name: d, persistentVolumeClaim: {claimName: data}}]
)";
constexpr const char* kClaim = R"(
metadata: {name: data, namespace: default, uid: c1}
spec: {volumeName: pv-1}
status: {phase: Bound}
)";
constexpr const char* kVolume = R"(
metadata:
  name: pv-1
  annotations: {pv.kubernetes.io/provisioned-by: coracle.io/local-path}
  finalizers: [kubernetes.io/pv-protection, coracle.io/local-path]
spec:
  local: {path: /data/storage/pv-1}
  persistentVolumeReclaimPolicy: Delete
  claimRef: {namespace: default, name: data, uid: c1}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
    {key: kubernetes.io/hostname, operator: In, values: [gw-1]}]}]}}
status: {phase: Bound}
)";

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  return text.replace(text.find(from), from.size(), to);
}

class ClaimsTest : public AgentTest {
 protected:
  ClaimsTest() { write_mount_table(machine_.disk(), "self"); }
  void begin(const std::string& pod = kClaiming) {
    start();
    load_busybox();
    run(seconds(1));
    cluster_.put(api::kPod, pod);
    settle();
  }
  std::string config() {
    const auto& starts = sandboxes_.only().starts;
    port::Disk& disk = machine_.disk();
    return starts.empty() ? std::string() : *disk.read_file(starts.back().bundle + "/config.json");
  }
  bool phase_becomes(std::string_view phase) {
    for (int i = 0; i < 20 && status()["phase"].string() != phase; ++i)
      run(seconds(1));
    return status()["phase"].string() == phase;
  }
};

constexpr const char* kUnmounted =
    "FailedMount: Unable to attach or mount volumes: unmounted volumes=[d], unattached volumes=[], "
    "failed to process volumes=[d]: error processing PVC default/data: ";

TEST_F(ClaimsTest, APodWaitsUntilItsClaimIsBoundAndThenHasItsDirectory) {
  begin();
  EXPECT_TRUE(has_event(std::string(kUnmounted) +
                        "failed to fetch PVC from API server: persistentvolumeclaims \"data\" not "
                        "found"));
  cluster_.put(api::kPersistentVolumeClaim, replaced(kClaim, "Bound", "Pending"));
  settle();
  EXPECT_TRUE(has_event(std::string(kUnmounted) + "PVC is not bound"));
  EXPECT_EQ(status()["phase"].string(), "Pending");
  cluster_.put(api::kPersistentVolumeClaim, kClaim);
  settle();
  EXPECT_TRUE(has_event(std::string(kUnmounted) +
                        "failed to fetch PV pv-1 from API server: persistentvolumes \"pv-1\" not "
                        "found"));
  cluster_.put(api::kPersistentVolume, kVolume);
  ASSERT_TRUE(phase_becomes("Running"));
  const Result<port::FileStat> made = machine_.disk().stat("/data/storage/pv-1");
  ASSERT_TRUE(made);
  EXPECT_EQ(made->gid, 3000u) << "fsGroup owns it";
  EXPECT_EQ(made->mode & 02770, 02770u);
  EXPECT_NE(config().find("\"source\":\"/data/storage/pv-1\""), std::string::npos) << config();
}

TEST_F(ClaimsTest, OnRootMismatchLeavesTheFilesOfADirectoryThatFits) {
  port::Disk& disk = machine_.disk();
  ASSERT_TRUE(disk.make_directories("/data/storage/pv-1"));
  ASSERT_TRUE(disk.write_file("/data/storage/pv-1/file", "", 0600));
  const Result<std::unique_ptr<port::Tree>> tree = disk.tree("/data/storage/pv-1");
  ASSERT_TRUE(tree && (*tree)->set_owner(".", 0, 3000) && (*tree)->set_mode(".", 02777));
  cluster_.put(api::kPersistentVolume, kVolume);
  cluster_.put(api::kPersistentVolumeClaim, kClaim);
  begin(replaced(kClaiming, "fsGroup: 3000", "fsGroup: 3000, fsGroupChangePolicy: OnRootMismatch"));
  ASSERT_TRUE(phase_becomes("Running"));
  EXPECT_EQ(disk.stat("/data/storage/pv-1/file")->mode, 0600u);
}

TEST_F(ClaimsTest, AClaimThatIsBeingDeletedStaysForThePodThatHasIt) {
  cluster_.put(api::kPersistentVolumeClaim, kClaim);
  cluster_.put(api::kPersistentVolume, kVolume);
  begin();
  ASSERT_TRUE(phase_becomes("Running"));
  cluster_.remove(api::kPersistentVolumeClaim, "default", "data", 1);
  sandboxes_.exit("web-0", 1);
  run(seconds(1));
  EXPECT_EQ(sandboxes_.only().starts.size(), 2u);
  cluster_.put(api::kPod, replaced(kClaiming, "name: web", "name: late"));
  settle();
  EXPECT_TRUE(has_event(std::string(kUnmounted) + "PVC is being deleted"));
}

class QuotaTest : public ClaimsTest {
 protected:
  void bind(const std::string& capacity, const std::string& quota = "true") {
    const std::string sized =
        replaced(kVolume, "spec:", "spec:\n  capacity: {storage: " + capacity + "}");
    cluster_.put(api::kPersistentVolumeClaim, kClaim);
    cluster_.put(
        api::kPersistentVolume,
        replaced(sized, "annotations: {", "annotations: {coracle.io/quota: '" + quota + "', "));
  }
  void fill(size_t bytes) {
    ASSERT_TRUE(machine_.disk().make_directories("/data/storage/pv-1", 0777));
    ASSERT_TRUE(
        machine_.disk().write_file("/data/storage/pv-1/log", std::string(bytes, 'x'), 0600));
  }
  const std::string excess_ =
      "Usage of PersistentVolumeClaim \"data\" (1025 bytes) exceeds its capacity \"1Ki\". ";
};

TEST_F(QuotaTest, WhoWritesAByteTooMuchIsEvictedAndTheDataStay) {
  bind("1Ki");
  begin();
  fill(1024);
  run(seconds(25));
  EXPECT_EQ(status()["phase"].string(), "Running");
  fill(1025);
  run(seconds(25));
  EXPECT_EQ(status()["reason"].string(), "Evicted");
  EXPECT_EQ(status()["message"].string(), excess_);
  EXPECT_TRUE(machine_.disk().stat("/data/storage/pv-1/log"));
}

TEST_F(QuotaTest, AWriterWaitsUntilTheVolumeHasGrown) {
  bind("1Ki");
  fill(1025);
  begin();
  run(seconds(70));
  EXPECT_TRUE(sandboxes_.shims.empty());
  EXPECT_TRUE(has_event("FailedMount: " + excess_ + "Expand the claim, or mount it read-only."));
  bind("2Ki");
  EXPECT_TRUE(phase_becomes("Running"));
}

TEST_F(QuotaTest, AWriterStartsWhenSomebodyHasMadeRoom) {
  bind("1Ki");
  fill(1025);
  begin();
  run(seconds(5));
  EXPECT_EQ(status()["phase"].string(), "Pending");
  fill(10);
  EXPECT_TRUE(phase_becomes("Running"));
}

TEST_F(QuotaTest, AReaderIsLeftAlone) {
  bind("1Ki");
  fill(1025);
  begin(replaced(kClaiming, "mountPath: /d", "mountPath: /d, readOnly: true"));
  run(seconds(25));
  EXPECT_EQ(status()["phase"].string(), "Running");
}

TEST_F(QuotaTest, OtherVolumesHoldWhatTheDiskDoes) {
  bind("1Ki", "false");
  fill(1025);
  begin();
  run(seconds(25));
  EXPECT_EQ(status()["phase"].string(), "Running");
}

TEST_F(ClaimsTest, AClaimBoundToAVolumeOfAnotherNodeOrClaimIsRefused) {
  start();
  load_busybox();
  run(seconds(1));
  cluster_.put(api::kPersistentVolumeClaim, kClaim);
  cluster_.put(api::kPersistentVolume, replaced(kVolume, "values: [gw-1]", "values: [gw-2]"));
  cluster_.put(api::kPod, kClaiming);
  settle();
  EXPECT_TRUE(
      has_event("FailedMount: MountVolume.NodeAffinity check failed for volume \"pv-1\" : "
                "no matching NodeSelectorTerms"));
  cluster_.put(api::kPersistentVolume, replaced(kVolume, "uid: c1", "uid: c2"));
  settle();
  EXPECT_TRUE(has_event(std::string(kUnmounted) +
                        "found PV object pv-1 with an incorrect pv.Spec.ClaimRef.UID that does not "
                        "match PVC UID c1"));
  EXPECT_FALSE(machine_.disk().stat("/data/storage/pv-1"));
  EXPECT_TRUE(sandboxes_.shims.empty());
}

TEST_F(ClaimsTest, ALocalVolumeThatNobodyProvisionedMustExist) {
  start();
  load_busybox();
  run(seconds(1));
  cluster_.put(api::kPersistentVolumeClaim, kClaim);
  cluster_.put(api::kPersistentVolume,
               replaced(kVolume, "pv.kubernetes.io/provisioned-by", "somebody.else"));
  cluster_.put(api::kPod, kClaiming);
  settle();
  EXPECT_TRUE(
      has_event("FailedMount: MountVolume.SetUp failed for volume \"pv-1\" : path "
                "\"/data/storage/pv-1\" does not exist"));
  ASSERT_TRUE(machine_.disk().make_directories("/data/storage/pv-1/old", 0700));
  ASSERT_TRUE(phase_becomes("Running"));
  EXPECT_EQ(machine_.disk().stat("/data/storage/pv-1/old")->gid, 3000u) << "with all that is in it";
}

TEST_F(ClaimsTest, AnEphemeralVolumeBelongsToItsPodAlone) {
  start();
  load_busybox();
  run(seconds(1));
  cluster_.put(api::kPersistentVolumeClaim, replaced(kClaim, "name: data", "name: web-d"));
  cluster_.put(api::kPersistentVolume, replaced(kVolume, "name: data", "name: web-d"));
  cluster_.put(api::kPod, replaced(replaced(kClaiming, "default}", "default, uid: p1}"),
                                   "persistentVolumeClaim: {claimName: data}", "ephemeral: {}"));
  settle();
  EXPECT_TRUE(
      has_event("FailedMount: Unable to attach or mount volumes: unmounted volumes=[d], "
                "unattached volumes=[], failed to process volumes=[d]: error processing "
                "PVC default/web-d: PVC default/web-d was not created for pod default/web "
                "(pod is not owner)"));
  cluster_.put(api::kPersistentVolumeClaim,
               replaced(kClaim, "name: data, namespace: default, uid: c1",
                        "name: web-d, namespace: default, uid: c1, "
                        "ownerReferences: [{kind: Pod, name: web, uid: p1, controller: true}]"));
  EXPECT_TRUE(phase_becomes("Running"));
}

class MovedClaimTest : public ClaimsTest {
 protected:
  void bind(const std::string& volume) {
    cluster_.put(api::kPersistentVolumeClaim, kClaim);
    cluster_.put(api::kPersistentVolume, volume);
  }
  void make(const std::string& path) { ASSERT_TRUE(machine_.disk().make_directories(path, 0755)); }
  bool mounts(const std::string& path) { return config().find('"' + path) != std::string::npos; }
  void expect_refusal() {
    run(seconds(5));
    EXPECT_TRUE(has_event(
        "FailedMount: MountVolume.SetUp failed for volume \"pv-1\" : the data of claim \"data\" "
        "are missing: /data/storage/pv-1 does not exist on node gw-1. Look for a copy with "
        "`coracle volume kept`, or use `coracle backup restore` or `coracle volume import`. "
        "Only if there is none, run `mkdir -p -m 777 "
        "/data/storage/pv-1` there to start without the data"));
    EXPECT_TRUE(sandboxes_.shims.empty());
    EXPECT_FALSE(machine_.disk().stat("/data/storage/pv-1"));
  }
  const std::string moved_ = replaced(kVolume, "/data/storage", "/old/storage");
};

TEST_F(MovedClaimTest, FollowsTheDataDirectoryAndIsDeletedThere) {
  make("/data/storage/pv-1");
  bind(moved_);
  begin();
  EXPECT_TRUE(mounts("/data/storage/pv-1"));
  EXPECT_FALSE(machine_.disk().stat("/old"));
  cluster_.remove(api::kPod, "default", "web", 0);
  run(seconds(5));
  bind(replaced(replaced(moved_, "{phase: Bound}", "{phase: Released}"), "name: pv-1",
                "name: pv-1\n  deletionTimestamp: '2026-01-01T00:00:00Z'"));
  run(seconds(1));
  EXPECT_FALSE(machine_.disk().stat("/data/storage/pv-1"));
  EXPECT_FALSE(machine_.disk().stat("/data/claims/pv-1"));
}

TEST_F(MovedClaimTest, FollowsACopyOfTheDataDirectory) {
  for (const char* path : {"/old/storage/pv-1", "/data/storage/pv-1", "/data/claims/pv-1"})
    make(path);
  bind(moved_);
  begin();
  EXPECT_TRUE(mounts("/data/storage/pv-1"));
}

TEST_F(MovedClaimTest, StaysWhereAnOlderReleaseKeptWriting) {
  for (const char* path : {"/old/storage/pv-1", "/data/storage/pv-1"})
    make(path);
  bind(moved_);
  begin();
  EXPECT_TRUE(mounts("/old/storage/pv-1"));
}

TEST_F(MovedClaimTest, ANewPodOnAReflashedNodeWaitsUntilTheDirectoryIsBack) {
  bind(kVolume);
  begin();
  ASSERT_TRUE(phase_becomes("Running"));
  stop_agent();
  sandboxes_.shims.clear();
  cluster_.remove(api::kPod, "default", "web", 0);
  ASSERT_TRUE(machine_.disk().remove_tree("/data"));
  begin();
  expect_refusal();
  make("/data/storage/pv-1");
  EXPECT_TRUE(phase_becomes("Running"));
}

TEST_F(MovedClaimTest, APodThatHasRunProvesThatAVolumeWithoutAnnotationExisted) {
  bind(kVolume);
  begin(std::string(kClaiming) +
        "status: {containerStatuses: [{name: web, containerID: 'crun://1'}]}\n");
  expect_refusal();
}

TEST_F(ClaimsTest, AStartReachesTheLastOfManyVolumes) {
  const std::string elsewhere = replaced(kVolume, "gw-1", std::string(4000, 'x'));
  for (int i = 0; i < 200; ++i)
    cluster_.put(api::kPersistentVolume, replaced(elsewhere, "pv-1", "a-" + std::to_string(i)));
  const std::string going =
      replaced(kVolume, "name: pv-1", "name: pv-1\n  deletionTimestamp: '2026-01-01T00:00:00Z'");
  cluster_.put(api::kPersistentVolume, replaced(going, "{phase: Bound}", "{phase: Released}"));
  ASSERT_TRUE(machine_.disk().make_directories("/data/storage/pv-1", 0777));
  settle();
  start();
  run(seconds(5));
  EXPECT_FALSE(machine_.disk().stat("/data/storage/pv-1"));
}

TEST_F(ClaimsTest, ADeletedVolumeLosesItsDirectoryAndThenItsFinalizer) {
  begin();
  cluster_.put(api::kPersistentVolumeClaim, kClaim);
  cluster_.put(api::kPersistentVolume, kVolume);
  ASSERT_TRUE(phase_becomes("Running"));
  ASSERT_TRUE(machine_.disk().write_file("/data/storage/pv-1/file", "x", 0600));
  const auto finalizers = [this] {
    json::Tree tree;
    return json::write(cluster_.state()
                           .get(api::kPersistentVolume, "", "pv-1")
                           ->parse(tree)["metadata"]["finalizers"]);
  };
  cluster_.remove(api::kPersistentVolume, "", "pv-1", 1);
  run(seconds(1));
  EXPECT_TRUE(machine_.disk().stat("/data/storage/pv-1/file")) << "it is bound still";
  const std::string going =
      replaced(kVolume, "name: pv-1", "name: pv-1\n  deletionTimestamp: '2026-01-01T00:00:00Z'");
  const std::string released = replaced(going, "{phase: Bound}", "{phase: Released}");
  cluster_.put(api::kPersistentVolume, released);
  run(seconds(10));
  EXPECT_TRUE(machine_.disk().stat("/data/storage/pv-1/file")) << "its Pod still runs";
  EXPECT_TRUE(has_event("VolumeFailedDelete: a Pod still uses the volume"));
  cluster_.put(api::kPersistentVolume, replaced(released, "/data/storage/pv-1", "/data/pods"));
  cluster_.remove(api::kPod, "default", "web", 0);
  run(seconds(30));
  EXPECT_TRUE(machine_.disk().stat("/data/pods"));
  EXPECT_TRUE(
      has_event("VolumeFailedDelete: cannot delete \"/data/pods\": it is not the directory in "
                "/data/storage of node "
                "gw-1 that is named after the volume"));
  cluster_.put(api::kPersistentVolume, released);
  run(seconds(1));
  EXPECT_FALSE(machine_.disk().stat("/data/storage/pv-1"));
  EXPECT_EQ(finalizers(), R"(["kubernetes.io/pv-protection"])");
}

}  // namespace
}  // namespace coracle::node
