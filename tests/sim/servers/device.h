// SPDX-License-Identifier: GPL-2.0-or-later
// A machine with a daemon on it: what servers and agents share. It has the real node agent, a disk
// that can be slow, and a power switch. It serves as a cluster::Host.
#pragma once

#include <memory>
#include <string>

#include "api/client.h"
#include "cluster/time/cluster_time.h"
#include "config/config.h"
#include "node/agent.h"
#include "port/sim/world.h"
#include "tests/sim/findings.h"
#include "tests/sim/servers/containers.h"
#include "tests/sim/servers/ledger.h"
#include "tests/unit/node/fakes.h"

namespace coracle::sim {

class Device {
 public:
  Device(port_sim::World& world, Ledger& ledger, Findings& findings, const std::string& name);
  virtual ~Device() = default;
  Device(const Device&) = delete;
  Device& operator=(const Device&) = delete;

  virtual Result<> start() = 0;  // blocks, with the world running, while the device joins
  virtual void kill() = 0;       // the daemon dies
  virtual bool is_up() const = 0;
  void cut_power();
  void set_disk_latency(Duration least, Duration most);  // of each half of a job on a job queue
  void heal_disk() { set_disk_latency(port_sim::Latency().least, port_sim::Latency().most); }
  void wipe();  // an empty data directory, while it is off
  Result<> load_image();

  const std::string& name() const { return config_.node_name; }
  Config& config() { return config_; }
  port_sim::Machine& machine() { return machine_; }
  const Containers& containers() const { return containers_; }
  bool has_node_agent() const { return agent_ != nullptr; }

  port::Clock& clock() { return machine_.clock(); }
  port::Random& random() { return machine_.random(); }
  port::Network& network() { return machine_.network(); }
  port::Disk& disk() { return machine_.disk(); }
  port::Links& links() { return links_; }
  port::JobQueues& queues() { return machine_.queues(); }

 protected:
  // Calls `begin` with a completion, and runs the world until that has received its result.
  template <class T, class Begin>
  Result<T> await(Begin begin) {
    std::optional<Result<T>> result;
    TRY(begin([&result](Result<T> given) { result = std::move(given); }));
    ASSERT(world_.run_until([&] { return result.has_value(); }, minutes(5)));
    return std::move(*result);
  }
  Result<> start_node_agent(api::Client& client, const Networks& pod_cidr, bool is_confirmed);
  void kill_node_agent();
  void start_cluster_time();
  void kill_cluster_time();

  port_sim::World& world_;
  port_sim::Machine& machine_;
  Ledger& ledger_;
  Findings& findings_;
  Config config_;
  std::unique_ptr<node::Agent> agent_;
  std::unique_ptr<cluster::ClusterTime> time_;

 private:
  node::FakeLinks links_;
  Containers containers_;
  std::unique_ptr<port::JobQueue> time_queue_;
  api::Client* client_ = nullptr;  // of the node agent
  Handle container_subscription_;
  Mono disk_fast_from_;  // jobs that began on a slow disk have ended by then
  Mono killed_at_;
};

}  // namespace coracle::sim
