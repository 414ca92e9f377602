// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/foreign/kubelet_credentials.h"

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/agent_identity.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kNodeUserPrefix = "system:node:";
constexpr Duration kSelfSignedLife = seconds(int64_t{3650} * 86'400);

std::string kubelet_pki(const std::string& data_dir) {
  return data_dir + "/kubelet-pki";
}

std::string client_path(const Config& config) {
  return kubelet_pki(config.data_dir) + "/client.pem";
}

std::string serving_path(const Config& config) {
  return kubelet_pki(config.data_dir) + "/serving.pem";
}

std::optional<std::string> read_saved(port::Disk& disk, const std::string& path) {
  Result<std::string> text = disk.read_file(path);
  if (!text) return std::nullopt;
  return std::move(*text);
}

pki::CertificateOptions kubelet_subject(const Layout& layout, pki::Usage usage) {
  pki::CertificateOptions subject;
  subject.common_name = join({kNodeUserPrefix, layout.node_name});
  subject.organizations = {"system:nodes"};
  subject.usage = usage;
  if (usage == pki::Usage::kClient) return subject;
  subject.dns_names = {layout.node_name};
  subject.addresses = {layout.node_ip};
  return subject;
}

}  // namespace

// The option has long been read by commands such as `coracle status`, so a file may set it for
// them.
bool joins_by_kubeconfig(const Config& config, port::Disk& disk) {
  return config.kubeconfig != config.write_kubeconfig && config.join.empty() &&
         !disk.stat(agent_identity_path(config.data_dir));
}

bool has_kubelet_credentials(port::Disk& disk, const std::string& data_dir) {
  return disk.stat(kubelet_pki(data_dir)).has_value();
}

KubeletCredentials::KubeletCredentials(Host host,
                                       const Config& config,
                                       const Layout& layout,
                                       Listener& listener)
    : host_(host),
      config_(config),
      listener_(listener),
      serving_subject_(kubelet_subject(layout, pki::Usage::kServer)),
      client_(host, client_path(config), kubelet_subject(layout, pki::Usage::kClient), *this) {}

Result<> KubeletCredentials::start() {
  kubeconfig_ = TRY(read_kubeconfig(host_.disk(), config_.kubeconfig));
  TRY(http::make_tls_client(tls_options(kubeconfig_), host_.random())
          .with("kubeconfig " + config_.kubeconfig));
  const auto given = pki::read_certificate(kubeconfig_.client.certificate_pem);
  if (given && given->common_name.starts_with(kNodeUserPrefix) &&
      given->common_name != serving_subject_.common_name)
    return fail(
        Code::kBadRequest,
        join({"kubeconfig ", config_.kubeconfig, ": its certificate is for ", given->common_name,
              ", but this is ", serving_subject_.common_name, "; set node-name"}));
  client_.start(read_saved(host_.disk(), client_path(config_)), kubeconfig_.client);
  saved_serving_ = read_saved(host_.disk(), serving_path(config_));
  if (!has_client_certificate() && !given && kubeconfig_.token.empty())
    return fail(Code::kBadRequest, join({"kubeconfig ", config_.kubeconfig,
                                         ": it has neither a client certificate nor a token"}));
  TRY(host_.disk().make_directories(kubelet_pki(config_.data_dir), 0700));
  pki::CertificateOptions options = serving_subject_;
  options.not_before = host_.clock().trusted() + seconds(-3600);
  options.not_after = options.not_before + kSelfSignedLife;
  self_signed_ = TRY(pki::self_signed(options, host_.random()));
  if (has_client_certificate()) start_serving_rotation();
  return {};
}

// Only the node itself may ask for its serving certificate.
void KubeletCredentials::start_serving_rotation() {
  if (serving_ || !config_.rotate_server_certificates) return;
  CertificateRotation::Owner& owner = *this;
  serving_.emplace(host_, serving_path(config_), serving_subject_, owner);
  serving_->start(saved_serving_, {});
}

Kubeconfig KubeletCredentials::with_own_certificate() const {
  return {kubeconfig_.server, kubeconfig_.server_name, kubeconfig_.ca_pem, client_.current(), {}};
}

http::TlsClientOptions KubeletCredentials::client_tls() const {
  http::TlsClientOptions tls = tls_options(with_own_certificate());
  tls.http2 = true;
  return tls;
}

http::TlsServerOptions KubeletCredentials::serving_tls() const {
  const bool is_issued = serving_ && !serving_->current().certificate_pem.empty();
  const pki::KeyAndCertificate& own = is_issued ? serving_->current() : self_signed_;
  http::TlsServerOptions tls;
  tls.certificate_pem = own.certificate_pem;
  tls.key_pem = own.key_pem;
  tls.client_ca_pem = kubeconfig_.ca_pem;
  return tls;
}

void KubeletCredentials::on_unauthorized() {
  client_.renew_now();
}

void KubeletCredentials::on_time_step() {
  client_.check();
  if (serving_) serving_->check();
}

// The file is read each time, so a new token needs no restart.
void KubeletCredentials::find_credentials(CertificateRotation& rotation, bool is_refused) {
  if (&rotation != &client_) return rotation.ask_with(with_own_certificate());
  if (is_refused) uses_kubeconfig_ = !uses_kubeconfig_;
  if (has_client_certificate() && !uses_kubeconfig_)
    return client_.ask_with(with_own_certificate());
  const auto read = [&disk = host_.disk(), path = config_.kubeconfig] {
    return read_kubeconfig(disk, path);
  };
  const auto ask = [this](const Result<Kubeconfig>& found) { client_.ask_with(found); };
  host_.queue(port::QueueName::kNodeState)
      .submit(kubeconfig_read_, port::make_job(port::IfCancelled::kSkip, read, ask));
}

void KubeletCredentials::on_certificate(CertificateRotation& rotation) {
  if (&rotation != &client_) return listener_.on_serving_certificate();
  uses_kubeconfig_ = false;
  if (!serving_) {
    start_serving_rotation();
    if (serving_) listener_.on_serving_certificate();  // it may have found a saved one
  }
  listener_.on_client_certificate();
}

void KubeletCredentials::on_waiting(CertificateRotation& rotation, const std::string& why) {
  const std::string_view which = &rotation == &client_ ? "client" : "serving";
  LOG(kWarn, "cluster: waiting for a certificate", kv("usage", which), kv("error", why));
  if (&rotation == &client_) problem_ = "waiting for the client certificate: " + why;
}

}  // namespace coracle::cluster
