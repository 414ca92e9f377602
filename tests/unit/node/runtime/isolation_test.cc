// SPDX-License-Identifier: GPL-2.0-or-later
// Containers on a node whose crun lacks libcap or libseccomp, or whose kernel has no memory
// controller.
#include "base/bytes.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class IsolationTest : public AgentTest, protected port::Runtime {
 protected:
  Result<port::RuntimeFeatures> features() override { return features_; }
  void SetUp() override {
    runtime_ = this;
    start();
    load_busybox();
  }
  // Why it waits; empty: it runs.
  std::string refusal_of(std::string_view of_container, std::string_view of_pod = "{}") {
    if (status()) cluster_.remove(api::kPod, "default", "web", 0);
    run(seconds(5));
    cluster_.put(api::kPod, join({"metadata: {name: web, namespace: default}\n",
                                  "spec: {nodeName: gw-1, securityContext: ", of_pod,
                                  ", containers: [{name: web, image: busybox, securityContext: ",
                                  of_container, "}]}"}));
    run(seconds(1));
    if (container_state()["running"]) return {};
    EXPECT_EQ(container_state()["waiting"]["reason"].string(), "CreateContainerConfigError");
    std::string message(container_state()["waiting"]["message"].string());
    EXPECT_TRUE(has_event("Failed: Error: " + message));
    return message;
  }

  Result<port::RuntimeFeatures> features_ = port::RuntimeFeatures{true, true};
};

TEST_F(IsolationTest, WithoutLibcapOnlyPrivilegedRootRuns) {
  features_->capabilities = false;
  EXPECT_TRUE(refusal_of("{}").ends_with("+CAP"));
  EXPECT_TRUE(refusal_of("{privileged: true}", "{runAsUser: 1000}").ends_with("+CAP"));
  EXPECT_EQ(refusal_of("{privileged: true}"), "");
}

TEST_F(IsolationTest, WithoutLibseccompOnlyAProfileIsRefused) {
  features_->seccomp = false;
  constexpr std::string_view kProfile = "{seccompProfile: {type: RuntimeDefault}}";
  EXPECT_TRUE(refusal_of(kProfile).ends_with("+SECCOMP"));
  EXPECT_TRUE(refusal_of("{}", kProfile).ends_with("+SECCOMP"));
  EXPECT_EQ(refusal_of("{seccompProfile: {type: Unconfined}}", kProfile), "");
  EXPECT_EQ(refusal_of("{}"), "");
}

TEST_F(IsolationTest, UnknownFeaturesRefuseUntilTheRuntimeAnswers) {
  features_ = fail(Code::kTimeout, "crun --version: timed out");
  EXPECT_EQ(refusal_of("{}"), "crun --version: timed out");
  features_ = port::RuntimeFeatures{true, true};
  run(seconds(11));
  EXPECT_TRUE(container_state()["running"]);
}

class MemoryControllerTest : public AgentTest {
 protected:
  // The container's OCI configuration, or why it waits.
  std::string outcome(std::string_view controllers, std::string_view resources) {
    EXPECT_TRUE(machine_.disk().make_directories("/sys/fs/cgroup", 0755));
    EXPECT_TRUE(machine_.disk().write_file("/sys/fs/cgroup/cgroup.controllers", controllers, 0600));
    EXPECT_TRUE(machine_.disk().write_file("/proc/meminfo", "MemTotal: 4194304 kB\n", 0600));
    start();
    load_busybox();
    cluster_.put(
        api::kPod,
        join({"metadata: {name: web, namespace: default}\n"
              "spec: {nodeName: gw-1, containers: [{name: web, image: busybox, resources: ",
              resources, "}]}"}));
    run(seconds(1));
    if (!container_state()["running"])
      return std::string(container_state()["waiting"]["message"].string());
    return *machine_.disk().read_file(sandboxes_.only().starts[0].bundle + "/config.json", 1 << 20);
  }
  void SetUp() override { ASSERT_TRUE(machine_.disk().make_directories("/proc", 0755)); }
};

TEST_F(MemoryControllerTest, WithItTheOomKillerEndsTheWholeContainer) {
  EXPECT_NE(outcome("cpu pids memory\n", "{}").find("memory.oom.group"), std::string::npos);
}

TEST_F(MemoryControllerTest, WithoutItAContainerWithoutALimitRuns) {
  const std::string config = outcome("cpu pids\n", "{requests: {memory: 8Mi}}");
  EXPECT_TRUE(container_state()["running"]) << config;
  EXPECT_EQ(config.find("memory"), std::string::npos) << config;
}

TEST_F(MemoryControllerTest, WithoutItALimitIsRefusedByName) {
  EXPECT_EQ(outcome("cpu pids\n", "{limits: {memory: 8Mi}}"), no_memory_controller().message);
}

}  // namespace
}  // namespace coracle::node
