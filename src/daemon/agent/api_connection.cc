// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/api_connection.h"

#include "cluster/time/clock_problem.h"

namespace coracle::daemon {

Result<> ApiConnection::open_client() {
  Platform& platform = state_.platform;
  port::JobQueue& queue = platform.queue(port::QueueName::kNodeState);
  options_.node_name = state_.layout.node_name;
  options_.has_devices = !state_.config.device.empty();
  options_.memory_budget = platform.budget().memory.capacity();
  client_ = std::make_unique<client::RemoteClient>(
      client::RemotePorts{platform.clock(), platform.network(), platform.random(), platform.disk(),
                          queue},
      options_);
  client_->report_to(platform.budget().shares);
  Result<> cached = client_->remember();
  policy_peers_ = std::make_unique<client::PolicyPeers>(
      client::PolicyPeers::Context{*client_, platform.clock(), platform.disk(), queue,
                                   is_foreign()},
      state_.config.data_dir + "/policy-peers");
  return cached;
}

Result<> ApiConnection::connect(Node& node) {
  ASSERT(client_ != nullptr && node_ == nullptr);
  node_ = &node;
  TRY(start());
  TRY(node.kubelet().listen(state_.layout.bind_address.text()));
  time_steps_ = state_.time->subscribe_to_steps({this, &ApiConnection::on_time_step});
  return {};
}

std::string ApiConnection::clock_status() {
  return cluster::clock_status_text(state_.platform.clock().trusted(), state_.time->problem());
}

void ApiConnection::on_connection(bool up) {
  policy_peers_->use_channel(client_->channel(), client_->must_list_again());
  is_connected_ = up;
}

Result<> ApiConnection::use_client_tls(const http::TlsClientOptions& tls) {
  client_->use_tls(
      TRY(http::make_tls_client(tls, state_.platform.random()).with("cannot configure TLS")));
  return {};
}

Result<> ApiConnection::use_serving_tls(const http::TlsServerOptions& tls) {
  node_->kubelet().http().use_tls(
      TRY(http::make_tls_server(tls, state_.platform.random()).with("cannot configure TLS")));
  return {};
}

}  // namespace coracle::daemon
