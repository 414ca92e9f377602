// SPDX-License-Identifier: GPL-2.0-or-later
// The machine on which a node runs, and its connection to the cluster. It holds no component of the
// agent: whatever needs one takes a reference of its own.
#pragma once

#include <string>

#include "api/client.h"
#include "api/event_recorder.h"
#include "budget/budget.h"
#include "node/api/node_files.h"
#include "node/host/cgroups.h"
#include "node/host/machine.h"
#include "node/host/options.h"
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

struct NodeContext : NodeFiles {
  NodeContext(api::Client& api_client, const AgentPorts& agent_ports, AgentOptions agent_options);
  NodeContext(const NodeContext&) = delete;
  NodeContext& operator=(const NodeContext&) = delete;

  NodeFiles files() const { return *this; }

  api::Client& client;
  const AgentPorts ports;
  const AgentOptions options;
  const Machine machine;
  std::string node_ip;
  // A quorum has confirmed the client's state. Until then it may be older than this node's files.
  bool is_confirmed;
  api::EventRecorder events;
  Cgroups cgroups;
};

}  // namespace coracle::node
