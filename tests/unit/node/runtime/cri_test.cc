// SPDX-License-Identifier: GPL-2.0-or-later
// The agent with a CRI runtime that has no pause container. The field numbers here are literal on
// purpose, so that they check cri_fields.h.
#include <algorithm>

#include <gtest/gtest.h>

#include "grpc/server.h"
#include "node/cri/cri_runtime.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {

namespace {

constexpr const char* kCriPod = R"(
metadata: {name: web, namespace: default, uid: web}
spec:
  nodeName: gw-1
  containers:
  - name: web
    image: busybox
    imagePullPolicy: IfNotPresent
    resources: {limits: {cpu: 500m, memory: 1Mi}}
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL], add: [KILL]}}
    readinessProbe: {exec: {command: [check, now]}, timeoutSeconds: 7}
)";

// It holds one sandbox with one container.
class FakeCri final : grpc::Handler, public port::HostNamespaces {
 public:
  explicit FakeCri(port_sim::Machine& machine)
      : disk_(machine.disk()),
        budget_(machine.clock()),
        server_(machine.clock(), budget_, budget::reserved_owner("kubelet"), *this) {
    EXPECT_TRUE(server_.listen_local(machine.network(), "/cri.sock"));
  }
  grpc::Message first(const std::string& method) { return grpc::Message(requests[method].at(0)); }

  std::map<std::string, std::vector<std::string>> requests;
  std::string network_namespace = "/netns/pod";
  bool is_oom_killed = false;

 private:
  grpc::Status on_call(std::string_view path, grpc::Message request, grpc::Writer& reply) override {
    using grpc::Writer;
    const std::string method(path.substr(path.rfind('/') + 1));
    requests[method].emplace_back(request.bytes());
    if (method == "Version") reply.text(2, "cri-o").text(3, "1.36.0");
    if (method == "RunPodSandbox") {
      // As the CNI plugin does.
      EXPECT_TRUE(disk_.write_file("/run/pods/web/sandbox/netns", network_namespace, 0600));
      ip_ = request.message(1).lookup(6, kPodIpLabel);
      reply.text(1, "sandbox");
    }
    if (method == "RemovePodSandbox") ip_.clear();
    if (method == "ListPodSandbox" && !ip_.empty())
      reply.message(1, Writer().text(1, "sandbox").entry(5, kPodUidLabel, "web"));
    if (method == "PodSandboxStatus")
      reply.message(1, Writer().message(5, Writer().text(1, ip_)).entry(7, kPodIpLabel, ip_))
          .entry(2, "info", R"({"runtimeSpec": {}})");
    if (method == "CreateContainer") reply.text(1, "c1");
    if (method == "ListContainers" && requests.contains("StartContainer") && !is_oom_killed)
      reply.message(1, Writer().text(1, "c1").entry(8, kContainerLabel, "web-0"));
    if (method == "ContainerStatus")
      reply.message(1, is_oom_killed ? Writer().number(3, 2).number(7, 137).text(10, "OOMKilled")
                                     : Writer().number(3, 1));
    return {};
  }
  Result<> mount_tmpfs(const std::string&, const std::string&) override { return {}; }
  Result<> bind_beneath(const std::string&, const std::string&, const std::string&) override {
    return {};
  }
  Result<> unmount_below(const std::string&) override { return {}; }
  Result<std::unique_ptr<port::Stream>> connect_in(const std::string&,
                                                   const port::Endpoint&,
                                                   port::StreamEvents&) override {
    return fail(Code::kUnavailable, "no network");
  }
  bool is_other_namespace(const std::string& path) const override {
    return path.starts_with("/netns/");
  }
  int64_t own_pid() const override { return 1; }

  port::Disk& disk_;
  budget::Budget budget_;
  grpc::Server server_;
  std::string ip_;
};

class CriTest : public AgentTest {
 protected:
  void TearDown() override { agent_.reset(); }
  void run_pod() {
    cri_ = &client_;
    start();
    load_busybox();
    cluster_.put(api::kPod, kCriPod);
    run(seconds(2));
  }
  json::Node container() { return status()["containerStatuses"].at(0); }

  FakeCri fake_{machine_};
  CriRuntime client_{
      {machine_.clock(), machine_.disk(), machine_.network(), fake_, machine_.queues()},
      "/cri.sock",
      "/run"};
};

TEST_F(CriTest, APodRunsAndIsAdoptedWithoutAPauseContainer) {
  run_pod();
  ASSERT_EQ(links_.last_namespace, "/netns/pod");
  EXPECT_EQ(container()["containerID"].string(), "cri-o://c1");
  stop_agent();
  start();
  run(seconds(10));
  EXPECT_EQ(agent_->networked_pods().networked_pods().at(0).link.network_namespace, "/netns/pod");
  EXPECT_TRUE(container()["ready"].boolean());
  EXPECT_EQ(fake_.requests["CreateContainer"].size(), 1U);
}

TEST_F(CriTest, TheNodesOwnNamespaceIsNeverConnected) {
  fake_.network_namespace = "/proc/self/ns/net";
  run_pod();
  EXPECT_TRUE(fake_.requests.contains("RemovePodSandbox"));
  EXPECT_EQ(links_.last_namespace, "");
}

TEST_F(CriTest, AnExecProbeSendsItsTimeOutAndNeedsNoOciFile) {
  run_pod();
  EXPECT_EQ(fake_.first("ExecSync").texts(2), (std::vector<std::string_view>{"check", "now"}));
  EXPECT_EQ(fake_.first("ExecSync").number(3), 7);
  EXPECT_TRUE(machine_.disk().list("/run/pods/web/bundles/web-0")->empty());
}

TEST_F(CriTest, AContainerGetsItsLimitsAndItsConfinement) {
  run_pod();
  const grpc::Message config = fake_.first("CreateContainer").message(2).message(15);
  const grpc::Message resources = config.message(1);
  EXPECT_EQ(resources.number(1), 100'000);
  EXPECT_EQ(resources.number(2), 50'000);
  EXPECT_EQ(resources.number(3), 512);
  EXPECT_EQ(resources.number(4), 1 << 20);
  const grpc::Message security = config.message(2);
  EXPECT_EQ(security.message(1).texts(1), std::vector<std::string_view>{"KILL"});
  EXPECT_EQ(security.message(1).text(2), "ALL");
  EXPECT_TRUE(security.flag(11));
  EXPECT_EQ(std::ranges::count(security.texts(13), "/proc/kcore"), 1);
}

TEST_F(CriTest, AnOomKillIsKnownWithoutTheControlGroup) {
  run_pod();
  fake_.is_oom_killed = true;
  run(seconds(5));
  EXPECT_EQ(container()["lastState"]["terminated"]["reason"].string(), "OOMKilled");
}

}  // namespace

}  // namespace coracle::node
