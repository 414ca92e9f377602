// SPDX-License-Identifier: GPL-2.0-or-later
// How a server loads its keys and certificates, and puts renewed ones to use.
#include <algorithm>

#include "base/log.h"
#include "cluster/join/server_join.h"
#include "cluster/startup/admin_kubeconfig.h"
#include "daemon/server/server.h"
#include "pki/kubeconfig.h"

namespace coracle::daemon {
namespace {

constexpr Duration kRenewalCheckInterval = minutes(60);

}  // namespace

Result<> Server::load_identity() {
  identity_options_ = {
      config_.data_dir + "/pki", layout_.server_names, layout_.server_addresses, {}};
  identity_options_.life = settings_.certificate_life;
  const bool is_first = identity_.ca_pem.empty();
  identity_options_.creation =
      is_first ? cluster::key_creation(machine_.disk(), config_) : cluster::Creation::kNothing;
  arm_renewal();
  identity_ = TRY(cluster::load_or_make_identity(identity_options_, machine_.disk(),
                                                 machine_.random(), machine_.clock().trusted())
                      .with("cannot load the keys and certificates"));
  cluster::record_expiries(identity_);
  return {};
}

void Server::arm_renewal() {
  renewal_->arm(machine_.clock().now() +
                std::min(kRenewalCheckInterval, Duration{identity_options_.life.ns / 6}));
}

// Also again, whenever a part was renewed: connections made from then on use it.
Result<> Server::use_certificates() {
  http::TlsServerOptions tls;
  tls.certificate_pem = identity_.server.certificate_pem;
  tls.key_pem = identity_.server.key_pem;
  tls.client_ca_pem = identity_.ca_bundle;
  tls.extensions = kubeconfigs_.get();
  const auto context = TRY(http::make_tls_server(tls, machine_.random()).with("tls"));
  http_->use_tls(context);
  if (log_server_ != nullptr) log_server_->use_tls(context);
  return {};
}

void Server::renew() {
  arm_renewal();
  updater_.renew();
}

void Server::on_time_step(Duration step) {
  kubeconfigs_->check();
  renew();
  if (time_->has_stepped_from_estimate())
    join_tokens_->on_date_learned(machine_.clock().trusted(), step);
}

Result<> Server::use_identity(cluster::Identity identity, const pki::KeyAndCertificate& member) {
  identity_ = std::move(identity);
  cluster::record_expiries(identity_);
  vault_.use_secret(identity_.service_account_key);
  TRY(use_certificates());
  TRY(peers_->renew(identity_, member));
  logs_->use_client(identity_.ca_bundle, identity_.kubelet_client);
  api_->use_keys(identity_.token_keys, identity_.ca_bundle);
  if (leader_bundle_ != identity_.ca_bundle) {
    make_leader_side();
    leader_->start();
  }
  records_->check();
  const auto write = [&disk = machine_.disk(), config = config_, text = kubeconfig_text()] {
    return cluster::write_admin_kubeconfig(disk, config, text);
  };
  const auto report = [](const Result<>& written) {
    if (!written)
      LOG(kError, "daemon: cannot write the admin kubeconfig",
          kv("error", written.error().message));
  };
  machine_.queues()
      .queue(port::QueueName::kNodeState)
      .submit(port::make_job(port::IfCancelled::kRun, write, report));
  return {};
}

void Server::renew_pod_tokens() {
  if (node_ && node_->agent() != nullptr) node_->agent()->renew_tokens();
}

bool Server::is_renewing_pod_tokens() const {
  return node_ && node_->agent() != nullptr && node_->agent()->is_renewing_tokens();
}

std::string Server::kubeconfig_text() const {
  pki::KubeconfigOptions options;
  options.server = layout_.local_url;
  options.ca_pem = identity_.ca_bundle;
  options.certificate_pem = identity_.admin.certificate_pem;
  options.key_pem = identity_.admin.key_pem;
  return pki::kubeconfig(options);
}

}  // namespace coracle::daemon
