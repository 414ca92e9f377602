// SPDX-License-Identifier: GPL-2.0-or-later
// The connection of an agent to Coracle's servers. It keeps the agent's identity up to date.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cluster/rotation/agent_rotation.h"
#include "daemon/agent/api_connection.h"
#include "daemon/agent/server_discovery.h"
#include "nodeapi/tunnel/agent_tunnel.h"

namespace coracle::daemon {

class ClusterConnection final : public ApiConnection,
                                cluster::RenewalListener,
                                cluster::AgentRotation::Owner {
 public:
  // `saved_ca_bundle` is that of agent.json. Without one, neither the identity nor the offline
  // cache is stored.
  ClusterConnection(AgentState& state,
                    cluster::AgentIdentity identity,
                    std::string saved_ca_bundle);

  void on_node_started(node::Agent& agent) override;
  std::string clock_status() override;

 private:
  Result<> start() override;
  Result<> use_certificate();
  bool is_stored() const { return !saved_bundle_.empty(); }
  void save_identity(std::string_view failure);  // `failure` is a literal for the log

  void on_connection(bool up) override;
  void on_servers(const std::vector<port::Endpoint>& servers) override;
  void on_time_step(Duration) override { renewal_.check_now(); }
  Result<> on_renewed(std::string_view answer) override;
  std::string saved_ca_bundle() const override { return saved_bundle_; }
  void renew_certificate() override { renewal_.renew_now(); }
  void renew_pod_tokens() override;
  bool is_renewing_pod_tokens() const override;

  cluster::AgentIdentity identity_;
  std::string saved_bundle_;
  cluster::CertificateRenewal renewal_;
  std::unique_ptr<nodeapi::AgentTunnel> tunnel_;
  std::unique_ptr<cluster::AgentRotation> rotation_;
  std::unique_ptr<ServerDiscovery> discovery_;
  port::JobHandle saves_;
};

}  // namespace coracle::daemon
