// SPDX-License-Identifier: GPL-2.0-or-later
// What every node runs, be it a server or an agent: bridge and routes, the Service proxy, the node
// agent. Pods go on when it is destroyed.
#pragma once

#include <memory>
#include <string>

#include "api/client.h"
#include "base/result.h"
#include "cluster/report/node_warnings.h"
#include "config/config.h"
#include "config/layout.h"
#include "daemon/node_network.h"
#include "daemon/runtime_check.h"
#include "node/agent.h"
#include "node/static_pod/static_pods.h"
#include "port/jobs.h"
#include "port/linux/machine.h"
#include "port/linux/sandbox/crun.h"

namespace coracle::daemon {

struct CriComponents;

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
};

std::optional<Networks> own_pod_range(const api::State& state, std::string_view node_name);
void log_range_change(const Networks& old, const Networks& now);
// Whether the Node has another Pod range than the one that is in use. If so, that is logged.
bool has_other_pod_range(const api::State& state, const Layout& layout);

class NodeSide final : node::StaticPods::Listener {
 public:
  // Before the machine runs: it may run it, to ask the runtime for its version.
  NodeSide(port_linux::Machine& machine, const Config& config);
  NodeSide(port_linux::Machine& machine, const Config& config, std::string runtime_version);
  ~NodeSide();

  // The bridge first: it carries the address that pods reach the API at.
  Result<> set_up_links(const Layout& layout);
  // Once the clients' state is complete and layout.node_cidr is this node's.
  Result<> start(const Layout& layout, NodeClients clients, NodeRole role);
  void on_links_changed();
  Result<> check_runtime() const;  // fails until a container is known to start
  node::Agent* agent() { return agent_.get(); }

 private:
  Result<> choose_runtime();
  Layout as_served(const Layout& layout) const;
  Result<node::AgentOptions> options(const Layout& layout, NodeRole role) const;
  void start_static_pods(const Layout& layout, api::Client& client);
  void on_static_pod_problem(std::string_view reason, const std::string& message) override;

  port_linux::Machine& machine_;
  const Config& config_;
  const std::string runtime_version_;
  std::unique_ptr<CriComponents> cri_;
  std::string node_name_;
  api::Client* client_ = nullptr;
  std::unique_ptr<cluster::NodeWarnings> warnings_;
  std::unique_ptr<node::StaticPods> static_pods_;  // the client of the next two
  std::unique_ptr<NodeNetwork> network_;
  std::unique_ptr<node::Devices> devices_;
  std::unique_ptr<node::Agent> agent_;
  std::unique_ptr<RuntimeCheck> runtime_check_;
};

}  // namespace coracle::daemon
