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
#include "daemon/local_node.h"
#include "daemon/node_network.h"
#include "daemon/runtime_check.h"
#include "node/agent.h"
#include "node/static_pod/static_pods.h"
#include "port/jobs.h"
#include "port/linux/machine.h"
#include "port/linux/sandbox/crun.h"

namespace coracle::daemon {

struct CriComponents;

class NodeSide final : public LocalNode {
 public:
  NodeSide(port_linux::Machine& machine, const Config& config, std::string runtime_version);
  ~NodeSide() override;

  Result<> set_up_links(const Layout& layout) override;
  Result<> start(const Layout& layout, NodeClients clients, NodeRole role) override;
  void on_links_changed() override;
  Result<> check_runtime() const override;
  node::Agent* agent() override { return agent_.get(); }
  node::Updater* updater() override { return updater_.get(); }
  Result<std::string> report_network(bool probes) override { return network_->report(probes); }

 private:
  Result<> choose_runtime();
  Layout as_served(const Layout& layout) const;
  Result<node::AgentOptions> options(const Layout& layout, NodeRole role) const;
  void start_static_pods(const Layout& layout, api::Client& client);
  void start_updater();
  void on_static_pod_problem(std::string_view reason, const std::string& message);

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
  std::unique_ptr<node::Attachments> attachments_;
  std::unique_ptr<node::Agent> agent_;
  std::unique_ptr<RuntimeCheck> runtime_check_;
  std::unique_ptr<node::Updater> updater_;
};

}  // namespace coracle::daemon
