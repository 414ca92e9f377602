// SPDX-License-Identifier: GPL-2.0-or-later
// Renews a running server's keys and certificates, and puts new ones to use.
#pragma once

#include <memory>
#include <string>

#include "cluster/rotation/server_records.h"
#include "cluster/tokens/join_token_correction.h"
#include "daemon/server/api_listener.h"
#include "daemon/server/embedded_node.h"

namespace coracle::daemon {

class ServerCertificates final : cluster::IdentityUser, cluster::CredentialUser, port::Alarm {
 public:
  // `node` is null with disable-agent.
  ServerCertificates(ServerState& state,
                     ControlPlane& control_plane,
                     ApiListener& listener,
                     EmbeddedNode* node);

  Result<> install_serving_certificate();  // Connections that are made from then on use it.
  Result<> start();
  cluster::CredentialContext context();

 private:
  std::string member_name() const override { return state_.peers->member_name(); }
  Result<> use_identity(cluster::Identity identity, const pki::KeyAndCertificate& member) override;
  void renew_pod_tokens() override;
  bool is_renewing_pod_tokens() const override;
  void on_time_step(Duration step);
  void on_alarm(port::Timer&) override { renew(); }
  void renew();
  void arm_renewal();
  std::string kubeconfig_text() const;
  node::Agent* agent() const { return node_ != nullptr ? node_->node().agent() : nullptr; }

  ServerState& state_;
  ControlPlane& control_plane_;
  ApiListener& listener_;
  EmbeddedNode* const node_;
  std::unique_ptr<port::Timer> renewal_;
  cluster::IdentityUpdater updater_;
  std::unique_ptr<cluster::ServerRecords> records_;
  cluster::JoinTokenCorrection join_tokens_;
  Handle time_steps_;
};

}  // namespace coracle::daemon
