// SPDX-License-Identifier: GPL-2.0-or-later
// cpu and memory of running containers, changed in place, on machines of either kind of control
// groups.
#include "base/bytes.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class ResizeTest : public AgentTest {
 protected:
  void file(const std::string& path, std::string_view text) {
    port::Disk& disk = machine_.disk();
    ASSERT_TRUE(disk.make_directories(path.substr(0, path.rfind('/'))));
    ASSERT_TRUE(disk.write_file(path, text, 0600));
  }
  void make_group(const std::string& path) {
    port::Disk& disk = machine_.disk();
    ASSERT_TRUE(disk.make_directories("/sys/fs/cgroup/" + path));
  }
  std::string value(const std::string& name) {
    const std::string uid(cluster_.state().get(api::kPod, "default", "web")->uid());
    const size_t slash = name.find('/') + 1;
    const Result<std::string> text =
        machine_.disk().read_file(join({"/sys/fs/cgroup/", name.substr(0, slash), "coracle/pod",
                                        uid, "/web-0/", name.substr(slash)}),
                                  64);
    return text ? *text : "none";
  }
  void put(std::string_view resources,
           std::string_view policy = "NotRequired",
           std::string_view identity = "name: web, namespace: default, uid: u") {
    cluster_.put(api::kPod, join({R"(
metadata: {)",
                                  identity, R"(}
spec:
  nodeName: gw-1
  restartPolicy: OnFailure
  containers:
  - {name: web, image: busybox, imagePullPolicy: IfNotPresent, resizePolicy: [{resourceName: memory, restartPolicy: )",
                                  policy, "}], resources: ", resources, "}\n"})
                                .c_str());
    settle();
  }
  // A machine of 2 cores and 4 GiB with a container that runs.
  void run_container(std::string_view policy = "NotRequired") {
    file("/proc/meminfo", "MemTotal: 4194304 kB\nMemAvailable: 2000000 kB\n");
    file("/sys/devices/system/cpu/online", "0-1\n");
    start();
    load_busybox();
    put("{requests: {cpu: 100m, memory: 32Mi}, limits: {cpu: 100m, memory: 32Mi}}", policy);
    ASSERT_TRUE(container_state()["running"]);
  }
  std::string condition() {
    for (const json::Node each : status()["conditions"]) {
      if (each["type"].string().starts_with("PodResize"))
        return join({each["type"].string(), " ", each["reason"].string()});
    }
    return {};
  }
};

TEST_F(ResizeTest, WritesWhatTheKernelOfTheTimeReads) {
  constexpr std::string_view kWanted =
      "{requests: {cpu: 250m, memory: 48Mi}, limits: {cpu: 500m, memory: 64Mi}}";
  run_container();
  for (const char* group : {"memory/coracle/podu/web-0", "cpu/coracle/podu/web-0"})
    make_group(group);
  put(kWanted);
  EXPECT_EQ(value("cpu/cpu.cfs_quota_us"), "50000");
  EXPECT_EQ(value("cpu/cpu.shares"), "256");
  EXPECT_EQ(value("memory/memory.limit_in_bytes"), "67108864");
  EXPECT_EQ(status()["containerStatuses"].at(0)["resources"]["limits"]["cpu"].string(), "500m");
  EXPECT_EQ(condition(), "");
  EXPECT_FALSE(has_order("signal web-0 15"));
}

TEST_F(ResizeTest, KnowsUnifiedControlGroups) {
  file("/sys/fs/cgroup/cgroup.controllers", "cpu memory\n");
  run_container();
  make_group("coracle/podu/web-0");
  put("{requests: {cpu: \"1\", memory: 48Mi}, limits: {memory: 64Mi}}");
  EXPECT_EQ(value("cpu.max"), "max 100000");
  EXPECT_EQ(value("cpu.weight"), "39");
  EXPECT_EQ(value("memory.max"), "67108864");
}

TEST_F(ResizeTest, StartsAnewWhereThePolicySaysSoHoweverTheContainerEnds) {
  run_container("RestartContainer");
  put("{requests: {cpu: 100m, memory: 48Mi}, limits: {cpu: 100m, memory: 64Mi}}",
      "RestartContainer");
  EXPECT_TRUE(has_order("signal web-0 15"));
  EXPECT_EQ(condition(), "PodResizeInProgress ");
  sandboxes_.exit("web-0", 0);
  run(seconds(2));
  EXPECT_TRUE(container_state()["running"]);
  EXPECT_EQ(status()["containerStatuses"].at(0)["restartCount"].integer(), 1);
  EXPECT_EQ(status()["containerStatuses"].at(0)["resources"]["limits"]["memory"].string(), "64Mi");
  EXPECT_EQ(condition(), "");
}

TEST_F(ResizeTest, ALimitOfThePodRestartsTheContainersThatInheritItOnce) {
  const auto put_limit = [this](std::string_view memory) {
    constexpr std::string_view kRest =
        "image: busybox, imagePullPolicy: IfNotPresent, resizePolicy: [{resourceName: memory, "
        "restartPolicy: RestartContainer}]";
    cluster_.put(api::kPod,
                 join({"{metadata: {name: web, namespace: default, uid: u}, spec: {nodeName: gw-1, "
                       "resources: {requests: {memory: 10m}, limits: {memory: ",
                       memory, "}}, containers: [{name: web, ", kRest, "}, {name: own, ", kRest,
                       ", resources: {limits: {memory: 8Mi}}}]}}"}));
    settle();
  };
  file("/proc/meminfo", "MemTotal: 4194304 kB\nMemAvailable: 2000000 kB\n");
  start();
  load_busybox();
  for (const char* group : {"memory/coracle/podu/own-0", "cpu/coracle/podu/own-0"})
    make_group(group);
  put_limit("32Mi");
  EXPECT_EQ(status()["allocatedResources"]["memory"].string(), "10m");  // not rounded
  put_limit("64Mi");
  ASSERT_TRUE(has_order("signal web-0 15"));
  sandboxes_.exit("web-0", 0);
  run(seconds(30));
  EXPECT_EQ(sandboxes_.only().starts.size(), 3u);
  EXPECT_FALSE(has_order("signal web-1 15"));
  EXPECT_FALSE(has_order("signal own-0 15"));
  EXPECT_EQ(condition(), "");
}

TEST_F(ResizeTest, SaysWhatTheNodeCannotGive) {
  run_container();
  put("{requests: {cpu: \"100\", memory: 32Mi}}");
  EXPECT_EQ(condition(), "PodResizePending Infeasible");
  EXPECT_EQ(status()["containerStatuses"].at(0)["resources"]["requests"]["cpu"].string(), "100m");
}

TEST_F(ResizeTest, CountsWhatOthersHaveNotWhatTheyAskFor) {
  constexpr std::string_view kOther = "name: other, namespace: default, uid: o";
  file("/sys/fs/cgroup/cgroup.controllers", "cpu memory\n");
  run_container();
  make_group("coracle/podu/web-0");
  put("{requests: {cpu: 100m}}", "NotRequired", kOther);
  put("{requests: {cpu: \"100\"}}", "NotRequired", kOther);
  put("{requests: {cpu: \"1\", memory: 32Mi}}");
  EXPECT_EQ(condition(), "");
}

// Both wait for the same CPU. The less important Pod asks first, and looks again first.
TEST_F(ResizeTest, GivesFreeRoomToTheMoreImportantPod) {
  file("/sys/fs/cgroup/cgroup.controllers", "cpu memory\n");
  run_container();
  const auto ask = [&](std::string_view name, std::string_view priority, std::string_view cpu) {
    cluster_.put(api::kPod,
                 join({"metadata: {namespace: default, name: ", name, ", uid: ", name,
                       "}\nspec: {nodeName: gw-1, priority: ", priority,
                       ", containers: [{name: c, image: busybox, resources: {requests: {cpu: ", cpu,
                       "}}}]}"}));
    make_group(join({"coracle/burstable/pod", name, "/c-0"}));
    run(seconds(3));
  };
  const auto given = [&](std::string_view name) {
    const json::Node pod = cluster_.state().get(api::kPod, "default", name)->parse(tree_);
    return std::string(
        pod["status"]["containerStatuses"].at(0)["allocatedResources"]["cpu"].string());
  };
  ask("large", "0", "1500m");
  ask("low", "1", "100m");
  ask("high", "2", "100m");
  ask("low", "1", "1200m");
  ask("high", "2", "1200m");
  ASSERT_EQ(given("low") + " " + given("high"), "100m 100m");
  cluster_.remove(api::kPod, "default", "large", 0);
  run(seconds(30));
  EXPECT_EQ(given("low") + " " + given("high"), "100m 1200m");
}

}  // namespace
}  // namespace coracle::node
