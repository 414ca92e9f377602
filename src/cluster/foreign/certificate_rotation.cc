// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/foreign/certificate_rotation.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "client/answer.h"
#include "json/tree.h"
#include "pki/signing_request.h"
#include "port/save.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kRequestsPath =
    "/apis/certificates.k8s.io/v1/certificatesigningrequests";
constexpr size_t kCsrAnswerBytesMax = 256 * 1024;
constexpr Duration kCsrAnswerMax = seconds(20);
constexpr Duration kCsrAfterDenial = minutes(10);
constexpr Duration kRenewalGapMin = seconds(10);
constexpr Duration kExpiryCheckEvery = minutes(60);

Duration renewal_share(Duration life, port::Random& random) {
  return {life.ns / 100 * static_cast<int64_t>(70 + random.next() % 21)};
}

}  // namespace

http::TlsClientOptions tls_options(const Kubeconfig& config) {
  http::TlsClientOptions tls;
  tls.ca_pem = config.ca_pem;
  tls.certificate_pem = config.client.certificate_pem;
  tls.key_pem = config.client.key_pem;
  tls.server_name = config.server_name;
  return tls;
}

CertificateRotation::CertificateRotation(Host host,
                                         std::string path,
                                         pki::CertificateOptions subject,
                                         Owner& owner)
    : host_(host),
      path_(std::move(path)),
      subject_(std::move(subject)),
      owner_(owner),
      timer_(host.clock().timer(*this)) {}

Result<pki::CertificateFacts> CertificateRotation::examine(
    const pki::KeyAndCertificate& pair) const {
  pki::CertificateFacts facts = TRY(pki::read_certificate(pair.certificate_pem));
  const std::string certified = TRY(pki::certificate_public_key(pair.certificate_pem));
  const std::string own = TRY(pki::public_key_pem(pair.key_pem, host_.random()));
  bool fits = certified == own && facts.common_name == subject_.common_name;
  for (const Ip& address : subject_.addresses)
    fits = fits && std::ranges::count(facts.names, address.text()) > 0;
  if (!fits) return fail(Code::kInvalid, "the certificate is for another key, node or address");
  return facts;
}

void CertificateRotation::start(const std::optional<std::string>& text,
                                const pki::KeyAndCertificate& given) {
  const size_t split = text ? text->find("-----BEGIN CERTIFICATE-----") : std::string::npos;
  if (split != std::string::npos) current_ = {text->substr(0, split), text->substr(split)};
  Result<pki::CertificateFacts> facts = examine(current_);
  if (!facts && text)
    LOG(kWarn, "cluster: not using a saved certificate", kv("file", path_),
        kv("error", facts.error().message));
  if (!facts) current_ = {};
  // Its key may be of any type, so only the TLS handshake can check it.
  Result<pki::CertificateFacts> other = pki::read_certificate(given.certificate_pem);
  if (other && other->common_name == subject_.common_name &&
      (!facts || facts->not_after < other->not_after)) {
    current_ = given;
    facts = std::move(other);
  }
  if (facts)
    due_ = facts->not_before + renewal_share(facts->not_after - facts->not_before, host_.random());
  check();
}

void CertificateRotation::check() {
  if (key_.empty()) timer_->arm(host_.clock().now());
}

// Requests that were sent with the certificate before may still fail after a renewal.
void CertificateRotation::renew_now() {
  if (host_.clock().now() < refusals_count_from_) return;
  due_by_timer_ = host_.clock().now();
  check();
}

void CertificateRotation::on_alarm(port::Timer&) {
  client_.reset();
  if (is_asking_) return retry("no response within 20 s");
  const Mono now = host_.clock().now();
  const Duration left = due_by_timer_ ? *due_by_timer_ - now : due_ - host_.clock().trusted();
  if (key_.empty() && left.ns > 0) return timer_->arm(now + std::min(left, kExpiryCheckEvery));
  if (key_.empty()) {
    Result<std::string> key = pki::make_key(host_.random());
    if (!key) return retry(key.error().message);
    key_ = std::move(*key);
  }
  owner_.find_credentials(*this, std::exchange(is_refused_, false));
}

void CertificateRotation::ask_with(const Result<Kubeconfig>& credentials) {
  const Result<> sent = credentials ? send(*credentials) : credentials.error();
  if (!sent) retry(sent.error().message);
}

Result<std::string> CertificateRotation::request_body() {
  const bool is_client = subject_.usage == pki::Usage::kClient;
  json::Tree tree;
  const json::Node request = tree.make_object();
  request.set("apiVersion", "certificates.k8s.io/v1");
  request.set("kind", "CertificateSigningRequest");
  request.object("metadata").set("generateName", "csr-");
  const json::Node spec = request.object("spec");
  const std::string pem = TRY(pki::make_signing_request(subject_, key_, host_.random()));
  spec.set("request", base64(pem));
  spec.set("signerName", std::string_view(is_client ? "kubernetes.io/kube-apiserver-client-kubelet"
                                                    : "kubernetes.io/kubelet-serving"));
  spec.array("usages").append("digital signature");
  spec.array("usages").append(is_client ? "client auth" : "server auth");
  return json::write(request);
}

Result<> CertificateRotation::send(const Kubeconfig& config) {
  http::Request request;
  request.method = request_name_.empty() ? "POST" : "GET";
  request.path = join({kRequestsPath, request_name_.empty() ? "" : "/", request_name_});
  request.headers = {{"accept", "application/json"}, {"content-type", "application/json"}};
  if (!config.token.empty()) request.headers.push_back({"authorization", "Bearer " + config.token});
  if (request_name_.empty()) request.body = TRY(request_body());
  auto tls = TRY(http::make_tls_client(tls_options(config), host_.random()));
  client_ =
      std::make_unique<http::Client>(host_.clock(), host_.network(), config.server, std::move(tls));
  is_asking_ = true;
  body_.clear();
  timer_->arm(host_.clock().now() + kCsrAnswerMax);
  client_->send(request, *this);
  return {};
}

void CertificateRotation::on_body(std::string_view bytes) {
  if (body_.size() + bytes.size() <= kCsrAnswerBytesMax) body_ += bytes;
}

void CertificateRotation::on_end() {
  is_asking_ = false;
  const Result<> taken = take_answer();
  std::string().swap(body_);
  if (!taken) return retry(taken.error().message);
  backoff_.reset();
  last_reason_.clear();
  check();
  owner_.on_certificate(*this);
}

Result<> CertificateRotation::take_answer() {
  is_refused_ = status_ == 401 || status_ == 403;
  if (status_ == 404) request_name_.clear();  // requests are deleted after a day
  if (status_ < 200 || status_ > 299) return client::read_error(status_, body_);
  json::Tree tree;
  const json::Node request = TRY(tree.parse(body_));
  if (request_name_.empty()) backoff_.reset();
  request_name_ = http::percent_encode(request["metadata"]["name"].string());
  const std::string subject = "CertificateSigningRequest " + request_name_;
  for (const json::Node condition : request["status"]["conditions"]) {
    const std::string_view type = condition["type"].string();
    if (type != "Denied" && type != "Failed") continue;
    request_name_.clear();
    backoff_.set_delay(kCsrAfterDenial);  // Later failures wait the usual maximum.
    was_denied_ = true;
    return fail(Code::kForbidden, join({subject, ": ", type, ": ", condition["message"].string()}));
  }
  const pki::KeyAndCertificate issued{
      key_, from_base64(request["status"]["certificate"].string()).value_or("")};
  if (issued.certificate_pem.empty())
    return fail(Code::kUnavailable, subject + " waits for its approval and signature");
  const pki::CertificateFacts facts = TRY(examine(issued).with(subject));
  // The node runs on a full disk, too; after a restart it asks again.
  const auto report = [](const Result<>& saved) {
    if (!saved)
      LOG(kError, "cluster: cannot save a certificate", kv("error", saved.error().message));
  };
  host_.queue(port::QueueName::kNodeState)
      .submit(port::make_save_job(host_.disk(), path_, key_ + issued.certificate_pem, report));
  LOG(kInfo, "cluster: received a certificate", kv("file", path_),
      kv("expires", rfc3339(facts.not_after)));
  current_ = issued;
  key_.clear();
  request_name_.clear();
  const Duration life = facts.not_after - facts.not_before;
  const Duration left = facts.not_after - host_.clock().trusted();
  const Duration wait = renewal_share(left.ns > 0 && left < life ? left : life, host_.random());
  due_by_timer_ = host_.clock().now() + std::max(wait, kRenewalGapMin);
  refusals_count_from_ = host_.clock().now() + kRenewalGapMin;
  return {};
}

void CertificateRotation::retry(const std::string& why) {
  is_asking_ = false;
  timer_->arm(host_.clock().now() +
              (std::exchange(was_denied_, false) ? kCsrAfterDenial : backoff_.next()));
  if (why == last_reason_) return;
  last_reason_ = why;
  owner_.on_waiting(*this, why);
}

}  // namespace coracle::cluster
