// SPDX-License-Identifier: GPL-2.0-or-later
// An agent's connection to its control plane, with the credentials for it: cluster_connection.h for
// Coracle's servers, and foreign_connection.h for an ordinary kube-apiserver.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "client/policy_peers.h"
#include "client/remote_client.h"
#include "cluster/time/cluster_time.h"
#include "daemon/kubelet_server.h"
#include "daemon/local_node.h"
#include "daemon/role.h"

namespace coracle::daemon {

// What the parts of an agent share.
struct AgentState {
  Platform& platform;
  LifecycleInputs& inputs;
  Config config;
  Layout layout = {};
  std::unique_ptr<cluster::ClusterTime> time = {};
};

class ApiConnection : public proxy::ClusterHealth, protected client::RemoteListener {
 public:
  // The node that is connected.
  class Node {
   public:
    virtual KubeletServer& kubelet() = 0;
    virtual node::Agent* agent() = 0;  // null until it has started
    virtual void on_state_complete() = 0;

   protected:
    ~Node() = default;
  };

  virtual ~ApiConnection() = default;

  // Creates client(), and fills its state from the offline cache. It works without that, too.
  Result<> open_client();
  Result<> connect(Node& node);

  client::RemoteClient& client() { return *client_; }
  api::Client& policy_peers() { return *policy_peers_; }
  bool is_healthy() override { return is_connected_; }
  bool is_foreign() const { return options_.is_foreign; }
  size_t known_servers() const { return options_.servers.size(); }  // at the start

  virtual Result<> check_pod_range(const Networks&) { return {}; }
  virtual void on_node_started(node::Agent&) {}
  virtual client::Connection status() { return client_->connection(); }
  virtual std::string clock_status();

 protected:
  explicit ApiConnection(AgentState& state) : state_(state) {}

  virtual Result<> start() = 0;
  void on_complete() override { node_->on_state_complete(); }
  void on_connection(bool up) override;
  Result<> use_client_tls(const http::TlsClientOptions& tls);
  Result<> use_serving_tls(const http::TlsServerOptions& tls);
  Node& node() const { return *node_; }

  AgentState& state_;
  client::RemoteOptions options_;  // The derived class sets them before open_client().

 private:
  std::unique_ptr<client::RemoteClient> client_;
  std::unique_ptr<client::PolicyPeers> policy_peers_;
  Node* node_ = nullptr;
  bool is_connected_ = false;
  virtual void on_time_step(Duration step) = 0;

  Handle time_steps_;
};

}  // namespace coracle::daemon
