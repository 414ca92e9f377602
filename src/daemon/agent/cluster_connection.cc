// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/cluster_connection.h"

#include <algorithm>

#include "api/network/agent_link.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cluster/instance_book.h"
#include "cluster/join.h"
#include "cluster/time/clock_problem.h"
#include "port/save.h"

namespace coracle::daemon {

namespace {

bool same_servers(const std::vector<port::Endpoint>& a, const std::vector<port::Endpoint>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const port::Endpoint& x, const port::Endpoint& y) {
                      return x.host == y.host && x.port == y.port;
                    });
}

}  // namespace

ClusterConnection::ClusterConnection(AgentState& state,
                                     cluster::AgentIdentity identity,
                                     std::string saved_ca_bundle)
    : ApiConnection(state),
      identity_(std::move(identity)),
      saved_bundle_(std::move(saved_ca_bundle)),
      renewal_(state.platform.clock(), state.platform.network(), state.platform.random(), *this) {
  if (state.config.metered) renewal_.check_seldom();
  options_.servers = identity_.servers;
  // The join has just worked at the first address. The others may be behind a port forward.
  if (identity_.starts == 1) options_.preferred_servers = 1;
  options_.heartbeat = api::agent_heartbeat(state.config.metered);
  options_.mark.name = cluster::kInstanceHeader;
  if (!is_stored()) return;
  options_.memory_path = state.config.data_dir + "/memory";
  char draw[8];
  state.platform.random().fill(draw, sizeof draw);
  options_.mark.value = join({std::to_string(identity_.starts), "-", hex({draw, sizeof draw})});
}

Result<> ClusterConnection::start() {
  Platform& platform = state_.platform;
  tunnel_ = std::make_unique<nodeapi::AgentTunnel>(
      nodeapi::AgentTunnel::Context{client().state(), platform.clock(), platform.network()},
      state_.layout.node_name);
  TRY(use_certificate());
  TRY(tunnel_->serve_kubelet_by(node().kubelet().http()));
  cluster::AgentRotation::Owner& owner = *this;
  rotation_ = std::make_unique<cluster::AgentRotation>(client(), platform.clock(),
                                                       state_.layout.node_name, owner);
  discovery_ = std::make_unique<ServerDiscovery>(
      ServerDiscovery::Context{platform, client(), renewal_, state_.config.join,
                               identity_.authority_pem, state_.layout.node_ip.is_ip6()});
  discovery_->on_connection(false);
  client().start(*this);
  return {};
}

Result<> ClusterConnection::use_certificate() {
  http::TlsClientOptions tls = cluster::api_server_tls(identity_.authority_pem, identity_.own);
  tls.http2 = true;
  TRY(use_client_tls(tls));
  renewal_.watch(identity_, is_stored() ? state_.layout.node_ip.text() : "");
  http::TlsServerOptions serving;
  serving.certificate_pem = identity_.own.certificate_pem;
  serving.key_pem = identity_.own.key_pem;
  serving.client_ca_pem = identity_.authority_pem;
  serving.ignore_dates = true;  // of client certificates, only that of the servers counts
  return use_serving_tls(serving);
}

void ClusterConnection::on_node_started(node::Agent& agent) {
  if (!state_.config.disable_image_sharing)
    node().kubelet().share_images(client(), agent, identity_.authority_pem, identity_.own);
  node().kubelet().serve_volumes(agent, identity_.authority_pem, identity_.own);
}

void ClusterConnection::on_connection(bool up) {
  ApiConnection::on_connection(up);
  tunnel_->use_channel(client().channel());
  discovery_->on_connection(up);
  if (!up && client().was_rejected()) renewal_.check_now();  // the cluster time may have stepped
  if (up) rotation_->check();
}

Result<> ClusterConnection::on_renewed(std::string_view answer) {
  json::Tree tree;
  const json::Node said = TRY(tree.parse(answer));
  // The answer names only one server, by an address that may not be reachable from here.
  std::vector<port::Endpoint> servers = identity_.servers;
  TRY(cluster::take_join_answer(identity_, said));
  identity_.servers = std::move(servers);
  TRY(use_certificate());
  LOG(kInfo, "daemon: certificate renewed");
  save_identity("daemon: cannot save the certificate");  // A restart would renew it again.
  return {};
}

void ClusterConnection::on_servers(const std::vector<port::Endpoint>& servers) {
  if (same_servers(servers, identity_.servers)) return;
  identity_.servers = servers;
  renewal_.use_servers(servers);
  save_identity("daemon: cannot save the server list");
}

void ClusterConnection::save_identity(std::string_view failure) {
  if (!is_stored()) return rotation_->check();
  const auto on_saved = [this, failure, bundle = identity_.authority_pem](const Result<>& saved) {
    if (saved)
      saved_bundle_ = bundle;
    else
      LOG(kError, failure, kv("error", saved.error().message));
    rotation_->check();
  };
  state_.platform.queues()
      .queue(port::QueueName::kNodeState)
      .submit(saves_, port::make_save_job(state_.platform.disk(),
                                          cluster::agent_identity_path(state_.config.data_dir),
                                          cluster::agent_identity_text(identity_), on_saved));
}

void ClusterConnection::renew_pod_tokens() {
  if (node().agent() != nullptr) node().agent()->renew_tokens();
}

bool ClusterConnection::is_renewing_pod_tokens() const {
  return node().agent() != nullptr && node().agent()->is_renewing_tokens();
}

std::string ClusterConnection::clock_status() {
  const std::optional<Wall> known = renewal_.cluster_time();
  if (!known) return ApiConnection::clock_status();
  const std::string problem =
      cluster::describe_clock_difference(state_.platform.clock().wall(), *known);
  if (!problem.empty()) renewal_.check_now();  // the cluster time may have been the wrong one
  return cluster::clock_status_text(*known, problem);
}

}  // namespace coracle::daemon
