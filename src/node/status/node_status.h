// SPDX-License-Identifier: GPL-2.0-or-later
// What a Node says of its machine: pure, facts in, status out.
#pragma once

#include <string_view>

#include "image/node/store/images.h"
#include "json/tree.h"
#include "node/api/node_problem.h"
#include "node/api/pressure.h"
#include "node/host/machine.h"
#include "node/host/options.h"
#include "port/clock.h"
#include "port/disk.h"

namespace coracle::node {

struct NodeFacts {
  const AgentOptions& options;
  const Machine& machine;
  const Runtime& runtime;
  const Images& images;
  std::string_view node_ip;
  std::string_view network_problem;  // empty: the bridge stands
  const Pressure& pressure;
  port::Space space;  // of the data directory
  Wall now;
  NodeProblem problem = {};
};

// The Node's status as it shall be; `stored` (may be a null Node) gives transition times.
json::Node make_node_status(json::Tree& tree, json::Node stored, const NodeFacts& facts);
// True if they differ in more than heartbeat times.
bool node_status_differs(json::Node a, json::Node b);
bool is_own_condition(std::string_view type);  // the node agent writes it

}  // namespace coracle::node
