// SPDX-License-Identifier: GPL-2.0-or-later
// What runs Pods on this machine, as a server and an agent see it.
#pragma once

#include <optional>
#include <string_view>

#include "api/client.h"
#include "config/layout.h"
#include "network/node/vip/announcer.h"
#include "node/agent.h"

namespace coracle::node {
class Updater;
}

namespace coracle::daemon {

struct NodeClients {
  api::Client& node;          // acts as system:node:<name>
  api::Client& proxy;         // reads Services and NetworkPolicies
  api::Client& policy_peers;  // reads all Pods and Namespaces
  proxy::ClusterHealth& health;
};

struct NodeRole {
  bool is_server = false;
  bool is_confirmed = true;  // the state is not only remembered; see node::AgentOptions
  bool has_foreign_server = false;
  bool is_standalone = false;  // The clients reach no server.
};

std::optional<Networks> own_pod_range(const api::State& state, std::string_view node_name);
void log_range_change(const Networks& old, const Networks& now);
// Whether the Node has another Pod range than the one that is in use. If so, that is logged.
bool has_other_pod_range(const api::State& state, const Layout& layout);

// Pods go on when it is destroyed.
class LocalNode {
 public:
  virtual ~LocalNode() = default;

  // The bridge first: it carries the address that Pods reach the API at.
  virtual Result<> set_up_links(const Layout& layout) = 0;
  // Once the clients' state is complete and layout.node_cidr is this node's.
  virtual Result<> start(const Layout& layout, NodeClients clients, NodeRole role) = 0;
  virtual void on_links_changed() = 0;
  virtual Result<> check_runtime() const = 0;  // fails until a container is known to start
  virtual node::Agent* agent() = 0;            // null before start()
  virtual node::Updater* updater() { return nullptr; }
  // After start(): the paths to the other nodes, in JSON. With `probes` each is tested again.
  virtual Result<std::string> report_network(bool probes) = 0;
};

// The words "network probe" and "network paths" of the control socket. `node` may be null.
bool is_network_command(const std::vector<std::string>& words);
Result<std::string> answer_network_command(LocalNode* node, const std::vector<std::string>& words);

}  // namespace coracle::daemon
