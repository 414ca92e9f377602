// SPDX-License-Identifier: GPL-2.0-or-later
// Pods whose jobs wait for a disk, and many Pods at once.
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class PodJobsTest : public AgentTest {
 protected:
  void hang(port::QueueName queue, bool is_hanging = true) {
    machine_.queues().queue(queue).set_hanging(is_hanging);
  }
  void put_pod(const std::string& name) {
    cluster_.put(api::kPod,
                 join({"{metadata: {name: ", name,
                       ", namespace: default}, spec: {nodeName: gw-1, containers: [{name: web, "
                       "image: busybox, imagePullPolicy: IfNotPresent}]}}"}));
  }
};

TEST_F(PodJobsTest, APodStartsWhileAllOtherQueuesHang) {
  start();
  load_busybox();
  for (size_t i = 0; i < port::kQueueNameCount; ++i)
    hang(static_cast<port::QueueName>(i));
  hang(port::QueueName::kPodFiles, false);
  cluster_.put(api::kPod, kWeb);
  settle();
  EXPECT_EQ(status()["phase"].string(), "Running");
}

TEST_F(PodJobsTest, TheSandboxKeepsAnExitUntilItIsRecordedAndTheStatusDoesNotWait) {
  run_web();
  hang(port::QueueName::kPodFiles);
  sandboxes_.exit("web-0", 3);
  run(seconds(15));
  EXPECT_FALSE(has_order("forget web-0"));
  EXPECT_FALSE(container_state()["running"]);
  EXPECT_EQ(sandboxes_.only().starts.size(), 1u);
  hang(port::QueueName::kPodFiles, false);
  settle();
  EXPECT_TRUE(has_order("forget web-0"));
  EXPECT_TRUE(container_state()["running"]);
}

TEST_F(PodJobsTest, APodThatIsDeletedAtAnyStepOfItsStartLeavesNothing) {
  start();
  load_busybox();
  for (int turns = 0; turns < 80; ++turns) {
    const std::string name = "pod-" + std::to_string(turns);
    put_pod(name);
    for (int turn = 0; turn < turns; ++turn) {
      world_.step();
      sandboxes_.deliver();
    }
    cluster_.remove(api::kPod, "default", name, 0);
    run(seconds(5));
    ASSERT_EQ(*machine_.disk().list("/data/pods"), std::vector<std::string>()) << turns;
    ASSERT_EQ(*machine_.disk().list("/run/pods"), std::vector<std::string>()) << turns;
    for (const auto& [directory, shim] : sandboxes_.shims)
      ASSERT_TRUE(shim.over) << turns;
  }
}

TEST_F(PodJobsTest, AContainerThatWaitsForTheDiskDoesNotStartAfterItsPodWasDeleted) {
  start();
  load_busybox();
  const auto starts = [this] {
    size_t count = 0;
    for (const auto& [directory, shim] : sandboxes_.shims)
      count += shim.starts.size();
    return count;
  };
  for (int turns = 0; turns < 80; ++turns) {
    const std::string name = "pod-" + std::to_string(turns);
    put_pod(name);
    for (int turn = 0; turn < turns; ++turn) {
      world_.step();
      sandboxes_.deliver();
    }
    hang(port::QueueName::kPodFiles);
    run(milliseconds(100));
    const size_t before = starts();
    cluster_.remove(api::kPod, "default", name, 0);
    run(seconds(1));
    hang(port::QueueName::kPodFiles, false);
    run(seconds(5));
    ASSERT_EQ(starts(), before) << turns;
    ASSERT_EQ(*machine_.disk().list("/data/pods"), std::vector<std::string>()) << turns;
  }
  EXPECT_GT(starts(), 0u);
}

TEST_F(PodJobsTest, NoTurnCreatesMoreThanOneSandbox) {
  start();
  load_busybox();
  machine_.job_latency = {Duration{}, Duration{}};
  for (const char* name : {"a", "b", "c", "d"})
    put_pod(name);
  for (int turn = 0; turn < 1000 && sandboxes_.shims.size() < 4; ++turn) {
    const size_t before = sandboxes_.shims.size();
    world_.step();
    ASSERT_LE(sandboxes_.shims.size(), before + 1);
  }
  EXPECT_EQ(sandboxes_.shims.size(), 4u);
}

}  // namespace
}  // namespace coracle::node
