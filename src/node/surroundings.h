// SPDX-License-Identifier: GPL-2.0-or-later
// The Pods of one agent, and the services that they share. It has no logic of its own.
#pragma once

#include <cstdint>
#include <string>

#include "api/client.h"
#include "api/event_recorder.h"
#include "budget/budget.h"
#include "image/node/node_images.h"
#include "network/api/addresses.h"
#include "network/api/links.h"
#include "node/api/node_files.h"
#include "node/disk/remove_later.h"
#include "node/host/cgroups.h"
#include "node/host/machine.h"
#include "node/host/options.h"
#include "node/node_health.h"
#include "node/pod/boot_pacer.h"
#include "node/pod/pod_tree_cache.h"
#include "node/pod/running_pods.h"
#include "node/pod/step_queue.h"
#include "node/pod_table.h"
#include "node/pod_views.h"
#include "node/runtime/crun_runtime.h"
#include "node/start_gate.h"
#include "node/status/registration.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "port/links.h"
#include "port/net.h"
#include "port/random.h"
#include "port/sandbox.h"
#include "storage/node/drivers/node_volumes.h"
#include "storage/node/local/kept_data.h"
#include "storage/node/local/local_storage.h"

namespace coracle::node {

ImageOptions image_options(port::Disk& disk, const AgentOptions& options);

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

// Each member knows only those before it.
struct Surroundings : NodeFiles {
  Surroundings(api::Client& api_client, const AgentPorts& agent_ports, AgentOptions agent_options);
  ~Surroundings() { pods.close(); }
  Surroundings(const Surroundings&) = delete;
  Surroundings& operator=(const Surroundings&) = delete;

  NodeFiles files() const { return *this; }

  api::Client& client;
  const AgentPorts ports;
  const AgentOptions options;
  const Machine machine;
  std::string node_ip;
  api::EventRecorder events;
  Registration registration;

  PodTable pods;
  StepQueue steps;
  BootPacer boot_pacer{steps, machine.cpus};
  PodTreeCache pod_trees;
  RunningPods running;
  StartGate gate;
  NodeHealth health;

  CrunRuntime crun;
  Runtime& runtime;  // `crun`, or the one of the options
  PodImageView image_users;
  NodeImages images;
  Cgroups cgroups;
  Addresses addresses;
  PodLinkNames link_names;
  NodeVolumes volumes{*this};
  KeptData kept{*this};
  LocalStorage storage{*this};
  std::unique_ptr<port::JobQueue> link_removals;  // The kernel waits for RCU in each.
};

}  // namespace coracle::node
