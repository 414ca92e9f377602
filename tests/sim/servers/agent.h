// SPDX-License-Identifier: GPL-2.0-or-later
// An agent, put together as daemon/agent/agent_daemon.cc does it: joins with a token, and runs the
// node agent on a RemoteClient that remembers its objects across restarts.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/remote_client.h"
#include "cluster/agent_identity.h"
#include "cluster/certificate_renewal.h"
#include "tests/sim/servers/device.h"

namespace coracle::sim {

class Agent final : public Device, client::RemoteListener, cluster::RenewalListener, port::Alarm {
 public:
  Agent(port_sim::World& world, Ledger& ledger, Findings& findings, const std::string& name);
  ~Agent() override { kill(); }

  Result<> start() override;
  void kill() override;
  bool is_up() const override { return client_ != nullptr; }
  bool is_connected() const { return is_connected_; }

 private:
  Result<> use_certificate();
  Result<> on_renewed(std::string_view answer) override;
  void on_time_step(Duration) { renewal_->check_now(); }
  void on_complete() override { timer_->arm(clock().now()); }
  void on_connection(bool up) override;
  void on_servers(const std::vector<port::Endpoint>& servers) override {
    identity_.servers = servers;
    renewal_->use_servers(servers);
  }
  void on_alarm(port::Timer& timer) override;

  cluster::AgentIdentity identity_;
  std::shared_ptr<const http::TlsClientContext> tls_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::Timer> offline_;
  std::unique_ptr<port::JobQueue> job_queue_;
  std::unique_ptr<client::RemoteClient> client_;
  std::unique_ptr<cluster::CertificateRenewal> renewal_;
  bool is_connected_ = false;
  Handle time_steps_;
};

}  // namespace coracle::sim
