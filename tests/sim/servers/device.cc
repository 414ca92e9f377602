// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/device.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "tests/unit/archive/tar_writer.h"
#include "tests/unit/image/awaited_task.h"

namespace coracle::sim {
namespace {

constexpr Duration kSyncTime = milliseconds(500);  // ample for a node agent on a fast disk
constexpr Duration kAgeOfBuild = minutes(400 * 24 * 60);
constexpr Mono kNotYet{INT64_MAX};

}  // namespace

Device::Device(port_sim::World& world, Ledger& ledger, Findings& findings, const std::string& name)
    : world_(world),
      machine_(world.machine(name)),
      ledger_(ledger),
      findings_(findings),
      containers_(machine_.clock(), ledger, findings, name) {
  const std::vector<std::string> flags = {
      "--node-name", name, "--bind-address", "0.0.0.0", "--service-cidr", "10.43.0.0/27"};
  Result<Arguments> arguments = read_arguments(flags, kServer, {}, disk());
  ASSERT(arguments);
  config_ = std::move(arguments->config);
  clock().raise_floor(clock().wall() + kAgeOfBuild * -1);
  links_.of_host = {{"eth0", *parse_cidr(machine_.address() + "/24")}};
  ASSERT(disk().make_directories("/proc") && disk().make_directories(config_.data_dir));
  ASSERT(
      disk().write_file("/proc/meminfo", "MemTotal: 1000000 kB\nMemAvailable: 900000 kB\n", 0444));
  ASSERT(disk().write_file("/image.tar", node::busybox_archive(), 0600));
  ASSERT(disk().sync_file_system("/"));
}

void Device::cut_power() {
  machine_.disk().power_off();
  kill();
  machine_.disk().faults().power_off_at = 0;
  machine_.disk().power_on();
  ASSERT(disk().remove_tree(config_.run_dir));
  links_.links.clear();
  const Mono synced_until{killed_at_.ns - kSyncTime.ns};
  containers_.lose_power(disk_fast_from_ < synced_until ? synced_until : Mono{});
}

void Device::set_disk_latency(Duration least, Duration most) {
  const Duration before = std::exchange(machine_.job_latency, {least, most}).most;
  if (most > milliseconds(50))
    disk_fast_from_ = kNotYet;
  else if (disk_fast_from_ == kNotYet)
    disk_fast_from_ = world_.now() + before;
}

void Device::wipe() {
  ASSERT(disk().remove_tree(config_.data_dir) && disk().make_directories(config_.data_dir));
  ASSERT(disk().sync_file_system("/"));
}

Result<> Device::load_image() {
  if (!world_.run_until([this] { return has_node_agent(); }, seconds(30)))
    return fail(Code::kTimeout, "the node agent did not start");
  node::AwaitedTask awaited;
  agent_->images().load({"/image.tar"}, awaited.task);
  world_.run_until([&] { return awaited.task.result().has_value(); }, seconds(30));
  if (!awaited.task.result() || !*awaited.task.result()) return fail(Code::kIo, awaited.text());
  return {};
}

Result<> Device::start_node_agent(api::Client& client,
                                  const Networks& pod_cidr,
                                  bool is_confirmed) {
  node::AgentOptions options;
  options.node_name = name();
  options.data_directory = config_.data_dir;
  options.run_directory = config_.run_dir;
  options.pod_cidr = pod_cidr;
  options.is_confirmed = is_confirmed;
  const node::AgentPorts ports{clock(),     disk(),    random(),          links_,
                               containers_, network(), machine_.queues(), machine_.budget()};
  client_ = &client;
  container_subscription_ = client.subscribe({&containers_, &Containers::on_change});
  containers_.daemon_started();
  agent_ = std::make_unique<node::Agent>(client, ports, std::move(options));
  return agent_->start();
}

void Device::start_cluster_time() {
  kill_cluster_time();
  time_queue_ = machine_.create_queue();
  time_ = std::make_unique<cluster::ClusterTime>(config_.data_dir, clock(), disk(), *time_queue_);
}

void Device::kill_cluster_time() {
  time_.reset();
  time_queue_.reset();
}

void Device::kill_node_agent() {
  if (client_ == nullptr) return;
  killed_at_ = world_.now();
  client_ = nullptr;
  container_subscription_.cancel();
  agent_.reset();
  machine_.queues().kill();
}

}  // namespace coracle::sim
