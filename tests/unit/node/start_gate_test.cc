// SPDX-License-Identifier: GPL-2.0-or-later
// Which Pods a node starts after a boot, and what happens when a name gets a new Pod.
#include <set>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

using Uids = std::set<std::string>;

class StartGateTest : public AgentTest {
 protected:
  void SetUp() override {
    start();
    load_busybox();
  }
  api::ObjectRef put(std::string_view name, std::string_view uid, std::string_view node = "gw-1") {
    api::ObjectRef pod =
        cluster_.put(api::kPod, join({"metadata: {namespace: default, name: ", name, ", uid: ", uid,
                                      "}\nspec: {nodeName: ", node, ", containers: [{name: ", uid,
                                      ", image: busybox, imagePullPolicy: IfNotPresent}]}"}));
    settle();
    return pod;
  }
  // By the names of the containers, which are the UIDs of their Pods.
  Uids running() const {
    Uids uids;
    for (const auto& [directory, shim] : sandboxes_.shims) {
      for (const auto& [id, container] : shim.containers) {
        if (container.phase == port::ContainerPhase::kRunning) uids.insert(id.substr(0, 1));
      }
    }
    return uids;
  }
  void boot_without_quorum() {
    stop_agent();
    sandboxes_.shims.clear();
    confirmed_ = false;
    start();
  }
};

TEST_F(StartGateTest, WithoutQuorumOnlyPodsThatRanStart) {
  put("kept", "a");
  const api::ObjectRef deleted = put("deleted", "b");
  cluster_.remove(api::kPod, "default", "deleted", 0);
  run(seconds(5));
  stop_agent();
  cluster_.show(deleted);  // the state is older than the deletion
  put("new", "c");
  boot_without_quorum();
  run(seconds(3));
  EXPECT_EQ(running(), Uids{});
  run(seconds(5));
  EXPECT_EQ(running(), Uids{"a"});
  cluster_.remove(api::kPod, "default", "deleted", 0);
  agent_->confirm();
  run(seconds(1));
  EXPECT_EQ(running(), (Uids{"a", "c"}));
}

TEST_F(StartGateTest, APowerCutDoesNotUndoADeletionThatTookEffect) {
  for (const char* uid : {"a", "b", "c", "d", "e", "f", "g", "h"}) {  // each cut loses other writes
    const api::ObjectRef pod = put("web", uid);
    run(seconds(1));
    ASSERT_TRUE(machine_.disk().sync_file_system("/data"));
    cluster_.remove(api::kPod, "default", "web", 0);
    settle();
    ASSERT_TRUE(has_order(join({"signal ", uid, "-0 15"})));
    machine_.disk().power_off();
    stop_agent();
    machine_.disk().power_on();
    cluster_.show(pod);
    boot_without_quorum();
    run(seconds(20));
    EXPECT_TRUE(sandboxes_.shims.empty()) << uid;
    cluster_.remove(api::kPod, "default", "web", 0);
    agent_->confirm();
    run(seconds(1));
  }
}

TEST_F(StartGateTest, ANodeThatCatchesUpKeepsWaiting) {
  put("web", "a");
  boot_without_quorum();
  for (int i = 0; i < 30; ++i) {
    agent_->extend_wait_for_quorum();
    run(seconds(1));
  }
  EXPECT_EQ(running(), Uids{});
  agent_->confirm();
  settle();
  EXPECT_EQ(running(), Uids{"a"});
}

TEST_F(StartGateTest, PodsOfAnOlderReleaseStartWithoutQuorum) {
  put("web", "a");
  stop_agent();
  ASSERT_TRUE(machine_.disk().remove_tree("/data/running"));
  boot_without_quorum();
  run(seconds(8));
  EXPECT_EQ(running(), Uids{"a"});
}

TEST_F(StartGateTest, AReplacedPodEndsBeforeItsSuccessorStarts) {
  put("db-0", "a");
  put("db-0", "b");  // arrives as a modification
  EXPECT_EQ(running(), Uids{"a"});
  run(seconds(3));
  EXPECT_EQ(running(), Uids{"b"});
  put("db-0", "c", "another-node");
  run(seconds(3));
  EXPECT_EQ(running(), Uids{});
  EXPECT_EQ(agent_->pods(), 0u);
}

TEST_F(StartGateTest, ReplayedPredecessorsLeaveARunningPodAlone) {
  put("db-0", "b");
  stop_agent();
  const api::ObjectRef current = cluster_.hide(api::kPod, "default", "db-0");
  confirmed_ = false;
  start();
  put("db-0", "a");
  cluster_.remove(api::kPod, "default", "db-0", 0);
  cluster_.show(current);
  agent_->confirm();
  run(seconds(10));
  EXPECT_EQ(running(), Uids{"b"});
  EXPECT_TRUE(sandboxes_.only().orders.empty());
}

}  // namespace
}  // namespace coracle::node
