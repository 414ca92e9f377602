// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/control_plane.h"

#include "base/bytes.h"
#include "config/image_settings.h"
#include "config/release.h"
#include "daemon/memory/controller_pause.h"

namespace coracle::daemon {

namespace {

apiserver::ServerOptions api_options(const ServerState& state) {
  const Layout& layout = state.layout();
  apiserver::ServerOptions options;
  options.token_key_pem = state.identity.token_keys;
  options.ca_pem = state.identity.ca_bundle;
  options.service_cidr = layout.service_cidr.text();
  options.pod_cidr = layout.cluster_cidr.text();
  options.cluster_dns = layout.cluster_dns.text();
  options.server_address = layout.advertised;
  options.pool = state.config.pool();
  options.listeners = listener_ports(state.options());
  options.balances = state.options().load_balancer == "nodes";
  options.defines_network_attachments = true;
  options.version.platform = join({"linux/", node::architecture()});
  options.version.git = kubernetes_version(kRelease.version, kSource.commit);
  options.version.release = kRelease.version;
  options.version.commit = kSource.commit;
  options.version.build_date = kSource.date;
  return options;
}

nodeapi::LogRouterOptions router_options(const ServerState& state) {
  const Ip bound = state.layout().bind_address;
  return {state.node_name(), is_loopback(bound) ? bound.text() : "", state.identity.ca_bundle,
          state.identity.kubelet_client};
}

}  // namespace

ControlPlane::ControlPlane(ServerState& state)
    : state_(state),
      oidc_(state.platform, *state.store),
      api_(state.platform.clock(),
           state.platform.random(),
           state.platform.budget(),
           *state.store,
           api_options(state)),
      client_(api_, apiserver::LocalUser{"system:apiserver", {"system:masters"}}),
      nodes_(*state.store,
             state.platform.clock(),
             state.platform.network(),
             state.platform.random(),
             router_options(state)),
      usages_(state.platform.clock(), state.platform.budget().memory, nodes_),
      is_paused_(ControllerPause::is_due(state)) {
  Platform& platform = state.platform;
  const Config& config = state.options();
  if (config.audit_log_maxsize > 0) {
    audit_ = std::make_unique<apiserver::AuditLog>(
        platform.clock(), platform.disk(), platform.queues().queue(port::QueueName::kAuditLog),
        config.data_dir + "/audit.log", static_cast<size_t>(config.audit_log_maxsize) << 20);
    api_.use_audit(audit_.get());
  }
  api_.use_id_tokens(oidc_);
  api_.use_zones_of(platform.disk());
  api_.use_system_cas(platform.disk(), system_ca_bundles());
  api_.start();
  api_.use_pod_logs(&nodes_);
  api_.use_usages(&usages_);
  api_.use_commands(platform.commands());
  api_.use_agents(&nodes_);
  kubeconfigs_ = std::make_unique<cluster::KubeconfigExpiry>(
      state.record_context(), *state.time, state.identity,
      state.config.settings().certificate_life);
}

// The controllers publish the bundle and sign with its first CA.
void ControlPlane::start_controllers() {
  leader_.reset();
  leader_bundle_ = state_.identity.ca_bundle;
  const budget::Shares& shares = state_.platform.budget().shares;
  LeaderOptions options{
      .node_name = state_.node_name(),
      .authority = {state_.identity.ca_key_pem, leader_bundle_},
      .cluster_cidr = state_.layout().cluster_cidr.text(),
      .profiles = state_.config.settings().profiles,
      .balances = state_.options().load_balancer == "nodes",
      .is_agentless = state_.options().disable_agent,
      .pool = state_.config.pool(),
      .listeners = listener_ports(state_.options()),
      .plan_bytes_max = shares.bytes_of(budget::Component::kPlans),
      .queue_bytes_max = shares.bytes_of(budget::Component::kQueues),
      .scheduler_window_bytes_max = shares.bytes_of(budget::Component::kScheduler) / 2,
      .is_paused = is_paused_};
  leader_ = std::make_unique<LeaderSide>(state_.platform, *state_.store, api_, usages_,
                                         std::move(options));
  leader_->start();
}

void ControlPlane::resume_controllers() {
  is_paused_ = false;
  start_controllers();
}

void ControlPlane::refuse_creates(std::string why) {
  const bool has_ended = std::exchange(refuses_creates_, !why.empty()) && why.empty();
  api().refuse_creates(std::move(why));
  if (has_ended) leader_->retry_refused_creates();
}

void ControlPlane::offer_plan_memory(size_t free_bytes) {
  const size_t share = state_.platform.budget().shares.bytes_of(budget::Component::kPlans);
  leader_->limit_plan_memory(share + std::min(share, free_bytes));
}

void ControlPlane::use_local_node(node::Agent& agent) {
  nodes_.use_local(&agent);
  usages_.use_local(&agent);
  api_.use_pod_streams(&agent);
}

void ControlPlane::on_identity_changed() {
  const cluster::Identity& identity = state_.identity;
  nodes_.use_client(identity.ca_bundle, identity.kubelet_client);
  api_.use_keys(identity.token_keys, identity.ca_bundle);
  if (leader_bundle_ != identity.ca_bundle) start_controllers();
}

void ControlPlane::stop() {
  api_.stop();
  leader_->stop();
  if (audit_) audit_->flush();
}

Result<std::shared_ptr<const http::TlsServerContext>> ControlPlane::make_serving_tls() {
  http::TlsServerOptions tls;
  tls.certificate_pem = state_.identity.server.certificate_pem;
  tls.key_pem = state_.identity.server.key_pem;
  tls.client_ca_pem = state_.identity.ca_bundle;
  tls.extensions = kubeconfigs_.get();
  return http::make_tls_server(tls, state_.platform.random()).with("tls");
}

}  // namespace coracle::daemon
