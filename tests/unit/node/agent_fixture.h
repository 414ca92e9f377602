// SPDX-License-Identifier: GPL-2.0-or-later
// One agent on a simulated machine, with a cluster and sandboxes that do what a test says.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "node/agent.h"
#include "node/host/machine.h"
#include "port/sim/world.h"
#include "tests/unit/archive/tar_writer.h"
#include "tests/unit/image/awaited_task.h"
#include "tests/unit/node/fakes.h"

namespace coracle::node {

inline constexpr const char* kWeb = R"(
metadata: {name: web, namespace: default, generation: 1}
spec:
  nodeName: gw-1
  terminationGracePeriodSeconds: 30
  containers: [{name: web, image: busybox, imagePullPolicy: IfNotPresent}]
)";

class AgentTest : public ::testing::Test, protected api::LogSink {
 protected:
  void on_log(std::string_view bytes) override { log_ += bytes; }
  void on_log_end() override { log_ended_ = true; }

  void start() {
    agent_ = std::make_unique<Agent>(cluster_, ports_, options());
    ASSERT_TRUE(agent_->start());
    settle();
  }
  void load(const std::string& archive) {
    ASSERT_TRUE(machine_.disk().write_file("/in.tar", archive, 0600));
    AwaitedTask awaited;
    agent_->images().load({"/in.tar"}, awaited.task);
    run(seconds(1));
    ASSERT_TRUE(awaited.task.result() && *awaited.task.result()) << awaited.text();
  }
  void load_busybox() { load(busybox_archive(architecture())); }
  std::string remove_image(const std::string& name) {
    AwaitedTask awaited;
    agent_->images().remove(name, awaited.task);
    run(seconds(1));
    return awaited.text();
  }
  AgentOptions options() const {
    AgentOptions options;
    options.node_name = "gw-1";
    options.data_directory = "/data";
    options.run_directory = "/run";
    options.pod_cidr = pods_;
    options.pods_max = 4;
    options.registries.config_path = "/registries.yaml";
    options.is_confirmed = confirmed_;
    options.cri = cri_;
    options.runtime = {std::shared_ptr<void>(), runtime_};  // The test outlives its jobs.
    return options;
  }
  // A daemon that exits lets its queued writes finish.
  void stop_agent() {
    agent_.reset();
    machine_.queues().queue(port::QueueName::kPodFiles).drain();
  }
  void settle() { run(milliseconds(100)); }
  void run(Duration time) {
    const Mono end = world_.now() + time;
    while (world_.now() < end) {
      world_.run_for(milliseconds(10));
      while (sandboxes_.deliver())
        world_.run_for(milliseconds(10));
    }
  }
  json::Node status() {
    const api::ObjectRef pod = cluster_.state().get(api::kPod, "default", "web");
    return pod ? pod->parse(tree_)["status"] : json::Node();
  }
  json::Node container_state() { return status()["containerStatuses"].at(0)["state"]; }
  bool has_event(std::string_view text) const {
    return std::any_of(cluster_.events.begin(), cluster_.events.end(),
                       [&](const std::string& event) { return event == text; });
  }
  bool has_order(std::string_view order) {
    const auto& orders = sandboxes_.only().orders;
    return std::find(orders.begin(), orders.end(), order) != orders.end();
  }
  void run_web() {
    start();
    load_busybox();
    cluster_.put(api::kPod, kWeb);
    settle();
    ASSERT_EQ(status()["phase"].string(), "Running");
  }
  std::string logs(api::LogOptions options) {
    log_.clear();
    log_ended_ = false;
    options.container = "web";
    Result<std::unique_ptr<api::LogStream>> stream =
        agent_->open(*cluster_.state().get(api::kPod, "default", "web"), options, *this);
    if (!stream) return stream.error().message;
    run(seconds(1));
    EXPECT_TRUE(log_ended_);
    return log_;
  }

  port_sim::World world_{11};
  port_sim::Machine& machine_ = world_.machine();
  FakeCluster cluster_{machine_.clock()};
  FakeLinks links_;
  FakeSandboxes sandboxes_{machine_.clock()};
  AgentPorts ports_{machine_.clock(), machine_.disk(),    machine_.random(), links_,
                    sandboxes_,       machine_.network(), machine_.queues(), machine_.budget()};
  std::unique_ptr<Agent> agent_;
  json::Tree tree_;
  Networks pods_ = *parse_networks("10.42.3.0/24");
  int uids_ = 0;
  bool confirmed_ = true;
  port::Runtime* runtime_ = nullptr;
  Runtime* cri_ = nullptr;
  std::string log_;
  bool log_ended_ = false;
};

}  // namespace coracle::node
