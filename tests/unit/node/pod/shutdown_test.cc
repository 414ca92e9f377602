// SPDX-License-Identifier: GPL-2.0-or-later
// Pods at a shutdown of their node, and at the boot after it.
#include "api/conditions.h"
#include "base/bytes.h"
#include "node/runtime/crun_runtime.h"
#include "node/runtime/detached_pod.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class ShutdownTest : public AgentTest, protected ShutdownListener {
 protected:
  void on_shutdown_finished(size_t pods_stopped) override { stopped_ = pods_stopped; }

  void SetUp() override { boot(); }
  void boot() {
    stop_agent();
    sandboxes_.shims.clear();
    ASSERT_TRUE(machine_.disk().make_directories("/proc/sys/kernel/random", 0755));
    ASSERT_TRUE(machine_.disk().write_file("/proc/sys/kernel/random/boot_id",
                                           std::to_string(++boots_), 0644));
    start();
    if (boots_ == 1) load_busybox();
  }
  void add_pod(std::string_view name, std::string_view spec = {}, std::string_view container = {}) {
    cluster_.put(api::kPod, join({"metadata: {name: ", name, ", namespace: default, uid: ", name,
                                  "}\nspec: {nodeName: gw-1, ", spec, " containers: [{", container,
                                  " name: ", name, ", image: busybox}]}"}));
    settle();
  }
  bool was_ordered(const std::string& pod, std::string_view order) {
    const auto& orders = sandboxes_.shims.at("/data/pods/" + pod + "/sandbox").orders;
    return std::ranges::find(orders, order) != orders.end();
  }
  void exit_container(const std::string& id, int code) {
    sandboxes_.exit(id, code);
    run(milliseconds(500));
  }

  std::optional<size_t> stopped_;
  int boots_ = 0;
};

TEST_F(ShutdownTest, RunsTheHookThenSignalsAndWaitsForTheExit) {
  add_pod("web", "", "lifecycle: {preStop: {exec: {command: [finish]}}},");
  agent_->shut_down(seconds(30), *this);
  run(seconds(3));
  ASSERT_EQ(sandboxes_.commands.running.size(), 1u);
  EXPECT_FALSE(has_order("signal web-0 15"));
  EXPECT_EQ(api::find_condition(status(), "Ready")["status"].string(), "False");
  const json::Node node = cluster_.state().get(api::kNode, {}, "gw-1")->parse(tree_);
  EXPECT_EQ(api::find_condition(node["status"], "Ready")["message"].string(),
            "node is shutting down");
  sandboxes_.commands.running[0]->events.on_command_over({true, 0, ""});
  run(seconds(10));
  EXPECT_TRUE(has_order("signal web-0 15"));
  EXPECT_FALSE(stopped_);
  exit_container("web-0", 0);
  EXPECT_EQ(stopped_, 1u);
  EXPECT_FALSE(has_order("kill web-0"));
  EXPECT_TRUE(sandboxes_.only().over);
}

TEST_F(ShutdownTest, AfterARebootEachStartedPodAdmitsOthers) {
  for (const char* name : {"a", "b", "c", "d"})
    add_pod(name);
  run(seconds(5));
  boot();
  run(milliseconds(500));
  EXPECT_EQ(sandboxes_.shims.size(), 4u);
}

TEST_F(ShutdownTest, APodThatCannotStartDelaysOrdinaryPodsForASecondAndCriticalOnesNotAtAll) {
  const char* stuck = "env: [{name: A, valueFrom: {secretKeyRef: {name: missing, key: a}}}],";
  add_pod("a", "", stuck);
  add_pod("b");
  add_pod("dns", "priority: 2000000000,", stuck);
  run(seconds(5));
  boot();
  run(milliseconds(500));
  EXPECT_TRUE(sandboxes_.shims.contains("/data/pods/dns/sandbox"));
  EXPECT_FALSE(sandboxes_.shims.contains("/data/pods/b/sandbox"));
  run(seconds(1));
  EXPECT_TRUE(sandboxes_.shims.contains("/data/pods/b/sandbox"));
}

TEST_F(ShutdownTest, BoundsALongerGracePeriodOfThePod) {
  add_pod("web", "terminationGracePeriodSeconds: 3600,");
  agent_->shut_down(seconds(20), *this);
  run(seconds(19));
  EXPECT_FALSE(has_order("kill web-0"));
  run(seconds(2));
  EXPECT_TRUE(has_order("kill web-0"));
  EXPECT_EQ(stopped_, 1u);
}

TEST_F(ShutdownTest, StopsCriticalPodsLastAndKeepsTimeForThem) {
  add_pod("web");
  add_pod("dns", "priority: 2000000000,");
  agent_->shut_down(seconds(30), *this);
  run(seconds(19));
  EXPECT_TRUE(was_ordered("web", "signal web-0 15"));
  EXPECT_FALSE(was_ordered("dns", "signal dns-0 15"));
  run(seconds(2));
  EXPECT_TRUE(was_ordered("web", "kill web-0"));
  EXPECT_TRUE(was_ordered("dns", "signal dns-0 15"));
  run(seconds(8));
  EXPECT_FALSE(was_ordered("dns", "kill dns-0"));
  run(seconds(2));
  EXPECT_EQ(stopped_, 2u);
}

TEST_F(ShutdownTest, SignalsASidecarAfterTheMainContainer) {
  add_pod("web", "initContainers: [{name: side, image: busybox, restartPolicy: Always}],");
  agent_->shut_down(seconds(30), *this);
  run(seconds(5));
  EXPECT_FALSE(has_order("signal side-0 15"));
  exit_container("web-0", 0);
  EXPECT_TRUE(has_order("signal side-0 15"));
}

TEST_F(ShutdownTest, StartsNoPodMeanwhile) {
  agent_->shut_down(seconds(30), *this);
  run(seconds(1));
  add_pod("web");
  EXPECT_TRUE(sandboxes_.shims.empty());
  boot();
  EXPECT_TRUE(container_state()["running"]);
}

TEST_F(ShutdownTest, AnInterruptedJobRunsAgainThoughItExitedWithZero) {
  add_pod("web", "restartPolicy: OnFailure,");
  agent_->shut_down(seconds(30), *this);
  settle();
  exit_container("web-0", 0);
  EXPECT_EQ(status()["phase"].string(), "Running");
  boot();
  EXPECT_TRUE(container_state()["running"]);
}

TEST_F(ShutdownTest, APodThatIsNeverRestartedFailsThoughItExitedWithZero) {
  add_pod("web", "restartPolicy: Never,");
  agent_->shut_down(seconds(30), *this);
  settle();
  exit_container("web-0", 0);
  EXPECT_EQ(status()["phase"].string(), "Failed");
  EXPECT_EQ(status()["reason"].string(), "Terminated");
  EXPECT_EQ(api::find_condition(status(), "DisruptionTarget")["status"].string(), "True");
  boot();
  EXPECT_TRUE(sandboxes_.shims.empty());
}

TEST_F(ShutdownTest, APowerCutDuringTheShutdownLosesNoPod) {
  add_pod("web");
  agent_->shut_down(seconds(30), *this);
  run(seconds(1));
  boot();
  EXPECT_TRUE(container_state()["running"]);
}

TEST_F(ShutdownTest, RebootsAddNoBackOff) {
  add_pod("web", "initContainers: [{name: init, image: busybox}],");
  for (int attempt = 0; attempt < 6; ++attempt) {
    exit_container("init-" + std::to_string(attempt), 0);
    ASSERT_TRUE(container_state()["running"]) << attempt;
    if (attempt % 2 == 0) {
      agent_->shut_down(seconds(1), *this);
      run(seconds(3));
    }
    machine_.clock().set_wall(unix_time(10));
    boot();
  }
  exit_container("init-6", 1);
  exit_container("init-7", 0);
  exit_container("web-6", 1);
  EXPECT_TRUE(container_state()["running"]) << "the first failure is restarted at once";
}

constexpr std::string_view kNeverWithInit =
    "restartPolicy: Never, initContainers: [{name: side, image: busybox, restartPolicy: Always},"
    " {name: init, image: busybox}],";

TEST_F(ShutdownTest, APowerCutInAnInitContainerFailsAPodThatNeverRestarts) {
  add_pod("web", kNeverWithInit);
  boot();
  run(seconds(5));
  EXPECT_TRUE(sandboxes_.shims.empty());
  EXPECT_EQ(status()["phase"].string(), "Failed");
}

TEST_F(ShutdownTest, AnInterruptedInitContainerDoesNotRunAgainWithoutItsRecord) {
  add_pod("web", kNeverWithInit);
  run(seconds(5));
  stop_agent();
  ASSERT_TRUE(machine_.disk().remove_tree("/data/pods/web"));
  boot();
  run(seconds(5));
  EXPECT_TRUE(sandboxes_.shims.empty());
  EXPECT_EQ(status()["phase"].string(), "Failed");
}

TEST_F(ShutdownTest, APodThatAPowerCutFailsStaysInitialized) {
  add_pod("web", kNeverWithInit);
  exit_container("init-0", 0);
  boot();
  run(seconds(5));
  EXPECT_EQ(status()["phase"].string(), "Failed");
  EXPECT_TRUE(api::is_condition_true(status(), "Initialized"));
  for (const json::Node each : status()["initContainerStatuses"])
    EXPECT_TRUE(each["state"]["terminated"]) << each["name"].string();
}

TEST_F(ShutdownTest, AnOutdatedRecordDoesNotFailACompletedInitContainer) {
  add_pod("web", kNeverWithInit);
  const std::string path = "/data/pods/web/record.json";
  const std::string record = *machine_.disk().read_file(path, SIZE_MAX);
  exit_container("init-0", 0);
  run(seconds(5));
  stop_agent();
  ASSERT_TRUE(machine_.disk().write_file(path, record, 0600));
  boot();
  run(seconds(5));
  EXPECT_EQ(status()["phase"].string(), "Failed");
  EXPECT_TRUE(api::is_condition_true(status(), "Initialized"));
}

TEST_F(ShutdownTest, ALostContainerWhoseStartIsUnknownReportsNone) {
  add_pod("web");
  stop_agent();
  const std::string path = "/data/pods/web/record.json";
  PodRecord record = *parse_record(*machine_.disk().read_file(path, SIZE_MAX));
  record.containers[0].run = RunState::kStarting;
  record.containers[0].started = {};
  ASSERT_TRUE(machine_.disk().write_file(path, record_text(record), 0600));
  boot();
  run(seconds(5));
  const json::Node last = status()["containerStatuses"].first()["lastState"]["terminated"];
  EXPECT_EQ(last["reason"].string(), "ContainerStatusUnknown");
  EXPECT_EQ(last["startedAt"].string(), "");
}

TEST_F(ShutdownTest, ARebootEndsACrashLoop) {
  add_pod("web");
  exit_container("web-0", 1);
  exit_container("web-1", 1);
  ASSERT_EQ(container_state()["waiting"]["reason"].string(), "CrashLoopBackOff");
  boot();
  exit_container("web-2", 1);
  EXPECT_TRUE(container_state()["running"]);
}

TEST_F(ShutdownTest, TenHealthyMinutesEndTheBackOffThoughTheClockWasSetBack) {
  add_pod("web");
  exit_container("web-0", 1);
  run(minutes(11));
  machine_.clock().set_wall(unix_time(10));
  exit_container("web-1", 1);
  EXPECT_TRUE(container_state()["running"]);
}

TEST_F(ShutdownTest, APodWithoutDaemonGetsItsHookAndItsOwnGracePeriod) {
  add_pod("web", "terminationGracePeriodSeconds: 8,",
          "lifecycle: {preStop: {sleep: {seconds: 3}}},");
  stop_agent();
  CrunRuntime crun(machine_.disk(), sandboxes_);
  DetachedPod pod({machine_.clock(), machine_.disk(), machine_.network(), machine_.random(), crun},
                  "/data/pods/web", "/run/pods/web");
  pod.shut_down(world_.now() + seconds(30));
  run(seconds(2));
  EXPECT_FALSE(has_order("signal web-0 15"));
  run(seconds(5));
  EXPECT_TRUE(has_order("signal web-0 15"));
  EXPECT_TRUE(pod.has_sandbox());
  run(seconds(2));
  EXPECT_TRUE(has_order("kill web-0"));
  EXPECT_FALSE(pod.has_sandbox());
}

TEST_F(ShutdownTest, APodOfAnOlderReleaseGetsItsSignal) {
  add_pod("web");
  stop_agent();
  ASSERT_TRUE(machine_.disk().remove("/data/pods/web/shutdown.json"));
  CrunRuntime crun(machine_.disk(), sandboxes_);
  DetachedPod pod({machine_.clock(), machine_.disk(), machine_.network(), machine_.random(), crun},
                  "/data/pods/web", "/run/pods/web");
  pod.shut_down(world_.now() + seconds(30));
  run(seconds(20));
  EXPECT_TRUE(has_order("signal web-0 15"));
  EXPECT_TRUE(pod.has_sandbox());
  exit_container("web-0", 0);
  EXPECT_FALSE(pod.has_sandbox());
}

}  // namespace
}  // namespace coracle::node
