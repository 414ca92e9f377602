// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/server_certificates.h"

#include <algorithm>

#include "base/log.h"
#include "cluster/startup/admin_kubeconfig.h"
#include "cluster/tokens/first_token_window.h"
#include "pki/join_token.h"
#include "pki/kubeconfig.h"

namespace coracle::daemon {

namespace {

constexpr Duration kRenewalCheckInterval = minutes(60);

}  // namespace

ServerCertificates::ServerCertificates(ServerState& state,
                                       ControlPlane& control_plane,
                                       ApiListener& listener,
                                       EmbeddedNode* node)
    : state_(state),
      control_plane_(control_plane),
      listener_(listener),
      node_(node),
      renewal_(state.platform.clock().timer(*this)),
      updater_({state.platform.clock(), state.platform.disk(), state.platform.random(),
                state.platform.queue(port::QueueName::kNodeState), state.identity_options, *this}),
      join_tokens_(control_plane.client(), state.platform.clock()) {}

cluster::CredentialContext ServerCertificates::context() {
  return {state_.record_context(),
          control_plane_.client(),
          state_.vault,
          state_.identity,
          state_.identity_options,
          updater_,
          *state_.time,
          *this};
}

Result<> ServerCertificates::install_serving_certificate() {
  const auto tls = TRY(control_plane_.make_serving_tls());
  listener_.http().use_tls(tls);
  if (node_ != nullptr) node_->http().use_tls(tls);
  return {};
}

Result<> ServerCertificates::start() {
  const Config& config = state_.options();
  cluster::ServerRecordOptions options{
      state_.node_name(),
      {},
      !config.tls_san.empty() || !state_.layout().external_ips.empty(),
      config.disable_agent,
      state_.layout().forwarded};
  for (const std::string& text : {config.token, config.server_token}) {
    if (const Result<pki::JoinToken> token = pki::parse_join_token(text))
      options.token_ids += token->id + " ";
  }
  // With a token that is agreed on beforehand, all devices of a cluster start with the same
  // options.
  if (config.join.empty() && is_founder(*state_.store))
    options.first_tokens = TRY(cluster::first_tokens(config));
  records_ = std::make_unique<cluster::ServerRecords>(context(), std::move(options));
  listener_.joins().await_token_of(records_.get());
  TRY(cluster::write_admin_kubeconfig(state_.platform.disk(), config, kubeconfig_text())
          .with("write-kubeconfig"));
  arm_renewal();
  time_steps_ = state_.time->subscribe_to_steps({this, &ServerCertificates::on_time_step});
  return {};
}

void ServerCertificates::arm_renewal() {
  renewal_->arm(state_.platform.clock().now() +
                std::min(kRenewalCheckInterval, Duration{state_.identity_options.life.ns / 6}));
}

void ServerCertificates::renew() {
  arm_renewal();
  updater_.renew();
}

void ServerCertificates::on_time_step(Duration step) {
  control_plane_.on_time_step();
  renew();
  if (state_.time->has_stepped_from_estimate())
    join_tokens_.on_date_learned(state_.platform.clock().trusted(), step);
}

Result<> ServerCertificates::use_identity(cluster::Identity identity,
                                          const pki::KeyAndCertificate& member) {
  state_.identity = std::move(identity);
  cluster::record_expiries(state_.identity);
  state_.vault.use_secret(state_.identity.service_account_key);
  TRY(install_serving_certificate());
  TRY(state_.peers->renew(state_.identity, member));
  control_plane_.on_identity_changed();
  records_->check();
  const auto write = [&disk = state_.platform.disk(), config = state_.options(),
                      text = kubeconfig_text()] {
    return cluster::write_admin_kubeconfig(disk, config, text);
  };
  const auto report = [](const Result<>& written) {
    if (!written)
      LOG(kError, "daemon: cannot write the admin kubeconfig",
          kv("error", written.error().message));
  };
  state_.platform.queues()
      .queue(port::QueueName::kNodeState)
      .submit(port::make_job(port::IfCancelled::kRun, write, report));
  return {};
}

void ServerCertificates::renew_pod_tokens() {
  if (agent() != nullptr) agent()->renew_tokens();
}

bool ServerCertificates::is_renewing_pod_tokens() const {
  return agent() != nullptr && agent()->is_renewing_tokens();
}

std::string ServerCertificates::kubeconfig_text() const {
  pki::KubeconfigOptions options;
  options.server = state_.layout().local_url;
  options.ca_pem = state_.identity.ca_bundle;
  options.certificate_pem = state_.identity.admin.certificate_pem;
  options.key_pem = state_.identity.admin.key_pem;
  return pki::kubeconfig(options);
}

}  // namespace coracle::daemon
