// SPDX-License-Identifier: GPL-2.0-or-later
// What all pods of one agent share. Owned by the Agent, which outlives its pods.
#pragma once

#include <cstdint>
#include <string>

#include "api/client.h"
#include "api/event_recorder.h"
#include "budget/budget.h"
#include "node/image/node_images.h"
#include "node/machine.h"
#include "node/node_files.h"
#include "node/options.h"
#include "node/pod/pod_tree_cache.h"
#include "node/remove_later.h"
#include "node/running_pods.h"
#include "node/runtime/addresses.h"
#include "node/runtime/cgroups.h"
#include "node/step_queue.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "port/links.h"
#include "port/net.h"
#include "port/random.h"
#include "port/sandbox.h"

namespace coracle::node {

struct AgentPorts {
  port::Clock& clock;
  port::Disk& disk;
  port::Random& random;
  port::Links& links;
  port::Sandboxes& sandboxes;
  port::Network& network;
  port::JobQueues& queues;
  budget::Budget& budget;

  port::JobQueue& volume_queue() const { return queues.queue(port::QueueName::kVolumes); }
};

struct PodRecord;

enum class StartPermit : uint8_t {
  kWait,
  kOffline,  // start, and wait for no answer from the API
  kGranted,
};

class PodHost {
 public:
  virtual void on_pod_over() = 0;  // a pod that is gone from the API came closer to removed()
  virtual StartPermit start_permit(const PodRecord& record) const = 0;
  virtual bool is_state_confirmed() const = 0;
  virtual void on_claims_created() = 0;
  virtual bool has_disk_problem() const = 0;     // no container can start
  virtual bool disk_blocks_callers() const = 0;  // any change to a file would hang

 protected:
  ~PodHost() = default;
};

struct Surroundings : NodeFiles {
  api::Client& client;
  AgentPorts ports;
  AgentOptions options;
  Machine machine;
  std::string node_ip;
  Runtime& runtime;
  NodeImages& images;
  Cgroups& cgroups;
  Addresses& addresses;
  api::EventRecorder& events;
  RunningPods& running;
  PodHost& host;
  StepQueue& steps;
  PodTreeCache& pod_trees;
  port::JobQueue& link_removals;  // The kernel waits for a grace period of RCU in each.

  NodeFiles files() const { return *this; }
};

}  // namespace coracle::node
