// SPDX-License-Identifier: GPL-2.0-or-later
// How often a Pod's status is written.
#include "base/bytes.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

using StatusWritesTest = AgentTest;

TEST_F(StatusWritesTest, SixtyShortInitContainersCauseOnlyAFewWrites) {
  constexpr size_t kContainers = 60;
  start();
  load_busybox();
  std::string list;
  for (size_t at = 0; at < kContainers; ++at)
    list += join({"{name: i", std::to_string(at), ", image: busybox},"});
  cluster_.put(api::kPod, join({kWeb, "  initContainers: [", list, "]"}));
  const size_t before = cluster_.statuses_written;
  for (size_t at = 0; at < kContainers; ++at) {
    settle();
    ASSERT_EQ(sandboxes_.only().starts.size(), at + 1);
    sandboxes_.exit(sandboxes_.only().starts.back().id, 0);
  }
  run(seconds(4));
  EXPECT_EQ(status()["phase"].string(), "Running");
  EXPECT_LE(cluster_.statuses_written - before, 6u);
}

TEST_F(StatusWritesTest, ManyConflictsDoNotDelayTheNextStatus) {
  run_web();
  cluster_.refusal = Code::kConflict;
  sandboxes_.exit("web-0", 1);
  run(seconds(16));
  const size_t before = cluster_.statuses_written;
  cluster_.refusal.reset();
  run(milliseconds(300));
  EXPECT_EQ(status()["containerStatuses"].at(0)["restartCount"].integer(), 1);
  EXPECT_GT(cluster_.statuses_written, before);
}

TEST_F(StatusWritesTest, AContainerBeyondTheShimsLimitSaysWhyItWaits) {
  start();
  load_busybox();
  std::string list;
  for (size_t at = 100; at < 165; ++at)
    list += join({"{name: c", std::to_string(at), ", image: busybox},"});
  cluster_.put(api::kPod, join({"metadata: {name: web, namespace: default}\n"
                                "spec: {nodeName: gw-1, containers: [",
                                list, "]}"}));
  run(seconds(5));
  EXPECT_EQ(sandboxes_.only().starts.size(), 64u);
  EXPECT_EQ(status()["containerStatuses"].at(64)["state"]["waiting"]["message"].string(),
            "the Pod has reached the limit of 64 running containers");
}

TEST_F(StatusWritesTest, AStatusDoesNotRepeatMountsThatWouldMakeThePodTooLargeToStore) {
  start();
  load_busybox();
  std::string mounts;
  for (size_t at = 0; at < 1000; ++at)
    mounts += join({"{name: v, mountPath: /", std::string(1100, 'a'), std::to_string(at), "},"});
  cluster_.put(api::kPod, join({"metadata: {name: web, namespace: default}\n"
                                "spec: {nodeName: gw-1, containers: [{name: c, image: absent, "
                                "volumeMounts: [",
                                mounts, "]}]}"}));
  run(seconds(1));
  ASSERT_EQ(status()["containerStatuses"].size(), 1u);
  EXPECT_LT(json::write(status()).size(), 4096u);
}

}  // namespace
}  // namespace coracle::node
