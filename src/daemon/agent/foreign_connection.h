// SPDX-License-Identifier: GPL-2.0-or-later
// The connection of an agent that joins an ordinary control plane by a kubeconfig.
#pragma once

#include "cluster/foreign/kubelet_credentials.h"
#include "daemon/agent/api_connection.h"

namespace coracle::daemon {

class ForeignConnection final : public ApiConnection, cluster::KubeletCredentials::Listener {
 public:
  explicit ForeignConnection(AgentState& state)
      : ApiConnection(state),
        credentials_(state.platform, state.config, state.layout, *this) {}

  Result<> read_kubeconfig();

  Result<> check_pod_range(const Networks& pods) override;
  client::Connection status() override;

 private:
  Result<> start() override;
  Result<> use_client_certificate();
  void on_client_certificate() override;
  void on_serving_certificate() override;
  void on_credentials_refused() override { credentials_.on_unauthorized(); }
  void on_servers(const std::vector<port::Endpoint>&) override {}
  void on_time_step(Duration) override { credentials_.on_time_step(); }

  cluster::KubeletCredentials credentials_;
};

}  // namespace coracle::daemon
