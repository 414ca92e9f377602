// SPDX-License-Identifier: GPL-2.0-or-later
// How long containers have for their end, and what their hooks may take of it.
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

constexpr const char* kHooked = R"(
metadata: {name: web, namespace: default, generation: 1}
spec:
  nodeName: gw-1
  terminationGracePeriodSeconds: 600
  containers:
  - name: web
    image: busybox
    imagePullPolicy: IfNotPresent
    lifecycle: {preStop: {exec: {command: [finish]}}}
    livenessProbe: {exec: {command: [look]}, failureThreshold: 1, terminationGracePeriodSeconds: 3}
)";

class StoppingTest : public AgentTest {
 protected:
  void run_hooked() {
    start();
    load_busybox();
    cluster_.put(api::kPod, kHooked);
    settle();
    ASSERT_TRUE(container_state()["running"]);
  }
};

TEST_F(StoppingTest, WhoDeletesAgainWithLessTimeCutsTheHookShort) {
  run_hooked();
  cluster_.remove(api::kPod, "default", "web", 600);
  run(seconds(5));
  EXPECT_FALSE(has_order("signal web-0 15"));
  cluster_.remove(api::kPod, "default", "web", 1);
  settle();
  EXPECT_TRUE(has_order("signal web-0 15"));
  run(seconds(3));
  EXPECT_FALSE(status()) << "it is gone";
}

TEST_F(StoppingTest, OnlyTheShimOfADeletedPodGetsADeadline) {
  run_hooked();
  EXPECT_FALSE(sandboxes_.expected_grace);
  cluster_.remove(api::kPod, "default", "web", 600);
  settle();
  EXPECT_EQ(sandboxes_.expected_grace, seconds(600));
  cluster_.remove(api::kPod, "default", "web", 0);
  settle();
  EXPECT_EQ(sandboxes_.expected_grace, seconds(2)) << "as its containers after a forced deletion";
}

TEST_F(StoppingTest, APodLeavesTheApiOnlyAfterItsShimHasEnded) {
  run_web();
  sandboxes_.delays_ends = true;
  cluster_.remove(api::kPod, "default", "web", 1);
  run(seconds(30));
  ASSERT_TRUE(has_order("end"));
  EXPECT_EQ(status()["phase"].string(), "Running");  // A second deletion would remove an ended Pod.
  sandboxes_.delays_ends = false;
  settle();
  EXPECT_FALSE(status());
}

TEST_F(StoppingTest, AFinishedPodIsReportedAfterItsShimHasEndedOrHangs) {
  start();
  load_busybox();
  cluster_.put(api::kPod, join({kWeb, "  restartPolicy: Never\n"}));
  run(seconds(1));
  sandboxes_.delays_ends = true;
  sandboxes_.exit("web-0", 0);
  run(seconds(29));
  EXPECT_EQ(status()["phase"].string(), "Running");  // Servers remove an ended Pod at once.
  run(seconds(2));
  EXPECT_EQ(status()["phase"].string(), "Succeeded");
}

TEST_F(StoppingTest, TheHookOfAnUnhealthyContainerHasTheTimeOfItsProbe) {
  run_hooked();
  run(seconds(1));
  ASSERT_EQ(sandboxes_.commands.running.size(), 1u);
  sandboxes_.commands.running[0]->events.on_command_over({true, 1, ""});
  run(seconds(2));
  EXPECT_FALSE(has_order("signal web-0 15"));
  run(seconds(2));
  EXPECT_TRUE(has_order("signal web-0 15"));
}

TEST_F(StoppingTest, AContainerThatDrainsSaysWhenItIsNotReadyAnyMore) {
  start();
  load_busybox();
  cluster_.put(api::kPod, R"(
metadata: {name: web, namespace: default, generation: 1}
spec:
  nodeName: gw-1
  containers:
  - name: web
    image: busybox
    readinessProbe: {exec: {command: [look]}, periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 1}
    livenessProbe: {exec: {command: [look]}, timeoutSeconds: 60, initialDelaySeconds: 2}
)");
  run(seconds(1));
  const auto answer = [&](int exit_code) {
    sandboxes_.commands.running.back()->events.on_command_over({true, exit_code, ""});
    run(seconds(3));
    return status()["containerStatuses"].at(0)["ready"].boolean();
  };
  ASSERT_TRUE(answer(0));
  EXPECT_EQ(sandboxes_.commands.running.size(), 2u);
  cluster_.remove(api::kPod, "default", "web", 30);
  settle();
  EXPECT_EQ(sandboxes_.commands.running.size(), 1u) << "nobody asks any more whether it lives";
  EXPECT_FALSE(answer(1));
}

TEST_F(StoppingTest, TheHookOfASidecarRunsAtOnceAndItsSignalWaitsForItsTurn) {
  start();
  load_busybox();
  cluster_.put(api::kPod, R"(
metadata: {name: web, namespace: default, generation: 1}
spec:
  nodeName: gw-1
  terminationGracePeriodSeconds: 30
  initContainers:
  - name: proxy
    image: busybox
    restartPolicy: Always
    lifecycle: {preStop: {exec: {command: [drain]}}}
  containers: [{name: web, image: busybox}]
)");
  settle();
  cluster_.remove(api::kPod, "default", "web", 30);
  settle();
  EXPECT_TRUE(has_order("signal web-0 15"));
  ASSERT_EQ(sandboxes_.commands.running.size(), 1u);
  sandboxes_.commands.running[0]->events.on_command_over({true, 0, ""});
  run(seconds(5));
  EXPECT_FALSE(has_order("signal proxy-0 15"));
  sandboxes_.exit("web-0", 0);
  settle();
  EXPECT_TRUE(has_order("signal proxy-0 15"));
  EXPECT_FALSE(has_order("kill proxy-0"));
  run(seconds(26));
  EXPECT_TRUE(has_order("kill proxy-0"));
}

}  // namespace
}  // namespace coracle::node
