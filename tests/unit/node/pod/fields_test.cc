// SPDX-License-Identifier: GPL-2.0-or-later
// Fields of a Pod whose effect needs a full node, a restart of the daemon, or many inputs.
#include "base/bytes.h"
#include "node/host/users.h"
#include "node/runtime/bundle.h"
#include "node/runtime/env_file.h"
#include "node/runtime/seccomp.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class PodFieldsTest : public AgentTest {
 protected:
  // A node with two CPUs.
  void SetUp() override {
    ASSERT_TRUE(machine_.disk().make_directories("/sys/devices/system/cpu", 0700));
    ASSERT_TRUE(machine_.disk().write_file("/sys/devices/system/cpu/online", "0-1\n", 0600));
    start();
    load_busybox();
    run(seconds(1));
  }
  void add(std::string_view name,
           std::string_view resources,
           std::string_view fields = "priority: 0") {
    cluster_.put(api::kPod,
                 join({"metadata: {namespace: default, name: ", name, "}\nspec: {nodeName: gw-1, ",
                       fields, ", containers: [{image: busybox, name: ", name, ", resources: {",
                       resources, "}}]}"}));
    run(seconds(1));
  }
  std::string outcome(std::string_view name) {
    const json::Node pod = cluster_.state().get(api::kPod, "default", name)->parse(tree_);
    return std::string(pod["status"]["reason"].string(pod["status"]["phase"].string()));
  }
};

TEST_F(PodFieldsTest, ACriticalPodPreemptsTheFewestOfTheLowestClassAndWaitsForThem) {
  add("guaranteed", "limits: {cpu: 900m, memory: 1Mi}, requests: {cpu: 900m}");
  add("small", "requests: {cpu: 100m}");
  add("large", "requests: {cpu: 900m}");
  add("ordinary", "requests: {cpu: 800m}", "priority: 1000");
  EXPECT_EQ(outcome("ordinary"), "OutOfcpu");
  add("greedy", "requests: {cpu: 2100m}", "priority: 2000000000");
  EXPECT_EQ(outcome("greedy"), "OutOfcpu");
  add("critical", "requests: {cpu: 800m}", "priority: 2000000000");
  EXPECT_EQ(sandboxes_.shims.size(), 3u);
  sandboxes_.exit("large-0", 143);
  run(seconds(1));
  EXPECT_EQ(outcome("large"), "Preempting");
  for (const char* name : {"guaranteed", "small", "critical"})
    EXPECT_EQ(outcome(name), "Running") << name;
}

TEST_F(PodFieldsTest, AnAnnotationMakesNoPodCritical) {
  const auto is_critical = [this](std::string_view uid) {
    return is_critical_pod(*tree_.parse_yaml(
        join({"metadata: {annotations: {kubernetes.io/config.source: file}, uid: ", uid, "}"})));
  };
  EXPECT_TRUE(is_critical("fa3c"));
  EXPECT_FALSE(is_critical("fa3c-fb4d"));
}

TEST_F(PodFieldsTest, AdmissionCountsTheRequestsOfThePod) {
  add("first", "", "resources: {requests: {cpu: 1500m}}");
  add("second", "", "resources: {requests: {cpu: 1500m}}");
  EXPECT_EQ(outcome("first") + " " + outcome("second"), "Running OutOfcpu");
}

TEST_F(PodFieldsTest, ARestartOfAllContainersOutlivesTheDaemonAndBacksOff) {
  cluster_.put(api::kPod, R"(
metadata: {name: web, namespace: default}
spec:
  nodeName: gw-1
  restartPolicy: Never
  initContainers:
  - {name: side, image: busybox, restartPolicy: Always,
     restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: NotIn, values: [0]}}]}
  containers: [{name: web, image: busybox}]
)");
  const auto restarts = [this] {
    return status()["containerStatuses"].at(0)["restartCount"].integer();
  };
  run(seconds(1));
  stop_agent();
  sandboxes_.exit("side-0", 1);
  start();
  run(seconds(1));
  EXPECT_TRUE(has_order("kill web-0"));
  EXPECT_EQ(restarts(), 1);
  sandboxes_.exit("side-1", 1);
  run(seconds(5));
  EXPECT_EQ(restarts(), 1);
  run(seconds(10));
  EXPECT_EQ(restarts(), 2);
  sandboxes_.exit("side-2", 0);
  run(minutes(1));
  EXPECT_EQ(restarts(), 2);
  EXPECT_TRUE(container_state()["running"]);
}

TEST_F(PodFieldsTest, SuccessThresholdDelaysReadiness) {
  cluster_.put(api::kPod, R"(
metadata: {name: web, namespace: default}
spec:
  nodeName: gw-1
  containers:
  - {name: web, image: busybox,
     readinessProbe: {exec: {command: [check]}, periodSeconds: 5, timeoutSeconds: 60, successThreshold: 2}}
)");
  for (const bool is_ready : {false, true}) {
    run(seconds(6));
    ASSERT_EQ(sandboxes_.commands.running.size(), 1u);
    sandboxes_.commands.running[0]->events.on_command_over({});
    settle();
    EXPECT_EQ(status()["containerStatuses"].at(0)["ready"].boolean(), is_ready);
  }
}

TEST_F(PodFieldsTest, AnEphemeralContainerJoinsTheProcessesOfItsTarget) {
  add("web", "");
  add("web", "", "ephemeralContainers: [{name: debug, image: busybox, targetContainerName: web}]");
  const Result<std::string> config =
      machine_.disk().read_file(sandboxes_.only().starts.back().bundle + "/config.json", 1 << 20);
  ASSERT_TRUE(config);
  EXPECT_NE(config->find("/proc/1000/ns/pid"), std::string::npos);
}

TEST_F(PodFieldsTest, AnNfsVolumeIsMountedFromItsServerAndReadOnlyIfAsked) {
  add("web", "",
      "volumes: [{name: a, nfs: {server: nas, path: /a}}, "
      "{name: b, nfs: {server: nas, path: /b, readOnly: true}}]");
  std::string mounts;
  for (const port::SandboxMount& mount : sandboxes_.only().options.mounts) {
    if (mount.type == "nfs") mounts += join({mount.source, " ", mount.options, "; "});
  }
  EXPECT_EQ(mounts, "nas:/a rw; nas:/b ro; ");
}

TEST_F(PodFieldsTest, ASeccompRuleThatTheRuntimeWouldSkipIsRefused) {
  port::Disk& disk = machine_.disk();
  ASSERT_TRUE(disk.make_directories("/data/seccomp"));
  const auto loads = [&](std::string_view rule) {
    EXPECT_TRUE(disk.write_file(
        "/data/seccomp/p",
        join({R"({"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [)", rule, "]}"}), 0600));
    return localhost_seccomp(disk, "/data", "p").has_value();
  };
  EXPECT_TRUE(
      loads(R"({"names": ["_llseek"], "errnoRet": 13, "args": [{"index": 0, "value": 8}]})"));
  EXPECT_FALSE(loads(R"({"names": [" mkdir "]})"));
  EXPECT_FALSE(loads(R"({"name": "mkdir"})"));
  EXPECT_FALSE(loads(R"({"names": ["mkdir"], "errnoRet": "13"})"));
  EXPECT_FALSE(loads(R"({"names": ["mkdir"], "args": [{"index": 0, "value": "8"}]})"));
}

TEST(SeLinuxOptions, MakeTheLabelOfTheProcess) {
  json::Tree tree;
  const json::Node pod = *tree.parse_yaml(
      "spec: {securityContext: {seLinuxOptions: {user: u, role: r, type: t, level: l}}}");
  const Image image;
  const ProcessUser user;
  const auto config = [&](json::Node container) {
    return oci_config({.pod = pod,
                       .container = container,
                       .image = image,
                       .user = user,
                       .arguments = {},
                       .environment = {},
                       .binds = {},
                       .cgroup_path = {},
                       .selinux = true});
  };
  EXPECT_NE(config({}).find(R"("selinuxLabel":"u:r:t:l")"), std::string::npos);
  json::Tree other;
  EXPECT_NE(config(*other.parse_yaml("securityContext: {seLinuxOptions: {type: own}}"))
                .find(R"("selinuxLabel":"system_u:system_r:own:s0")"),
            std::string::npos);
}

TEST(SupplementalGroups, StrictLeavesOutThoseOfTheImage) {
  const auto user = [](std::string_view policy) {
    json::Tree tree;
    const json::Node pod =
        *tree.parse_yaml(join({"spec: {securityContext: {runAsUser: 33, supplementalGroups: [8], "
                               "supplementalGroupsPolicy: ",
                               policy, "}}"}));
    return user_status(*process_user(pod, {}, Image(), {"www:x:33:44::/:\n", "extra:x:99:www\n"}));
  };
  EXPECT_EQ(user("Merge"), R"({"gid":44,"supplementalGroups":[44,8,99],"uid":33})");
  EXPECT_EQ(user("Strict"), R"({"gid":44,"supplementalGroups":[44,8],"uid":33})");
}

TEST(EnvFile, TakesQuotedValuesAndNamesTheLineOfAnError) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"A='x'", "x"},
      {"\xEF\xBB\xBF# c\r\n\r\n  B='1' # c\r\nA='$x \"y\" #z'\r\n", "$x \"y\" #z"},
      {"B='\nA=1\n'\nA='a\nb'", "a\nb"},
      {"A='1'\nA='2'", "1"},
      {"A= 'x'", ""},
      {"AB='x'", "none"},
      {"", "none"},
      {"\nA=x", "line 2: value must be enclosed in single quotes"},
      {"A=", "line 1: value must be enclosed in single quotes"},
      {"B\nA='x'", "line 1: missing '='"},
      {"A ='x'", "line 1: whitespace before '=' is not allowed"},
      {"='x'", "line 1: empty variable name"},
      {"A='x", "line 1: unclosed single quote"},
      {"A='x\n'y", "line 2: unexpected content after closing quote"},
  };
  for (const auto& [text, expected] : cases) {
    const Result<std::optional<std::string>> value = env_file_value(text, "A");
    EXPECT_EQ(value ? value->value_or("none") : value.error().message, expected) << text;
  }
}

}  // namespace
}  // namespace coracle::node
