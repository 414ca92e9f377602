// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/certificate_renewal.h"

#include <algorithm>
#include <utility>

#include "api/monitoring/certificate_metrics.h"
#include "base/backoff.h"
#include "base/log.h"
#include "client/answer.h"
#include "cluster/node_identity.h"
#include "cluster/time/clock_vote.h"
#include "json/writer.h"
#include "pki/token.h"

namespace coracle::cluster {

namespace {

constexpr Duration kLookEvery = minutes(60);  // the cluster time may step meanwhile
constexpr Duration kLookSeldom = minutes(24 * 60);
constexpr Duration kFutureIssue = minutes(24 * 60);  // by more, the cluster time was ahead
constexpr Duration kRetryFirst = seconds(5);
constexpr Duration kRetryMax = minutes(10);
constexpr size_t kAnswerBytesMax = 64 * 1024;

http::Request time_request() {
  http::Request request;
  request.method = "GET";
  request.path = "/coracle/v1/authority";
  return request;
}

}  // namespace

Wall renewal_time(const pki::CertificateFacts& facts) {
  const Wall issued = facts.not_before + kCertificateBackdate;
  const Duration life = facts.not_after - issued;
  return life.ns > 0 ? issued + Duration{life.ns / 3 * 2} : facts.not_before;
}

Result<http::Request> renewal_request(const pki::KeyAndCertificate& own, port::Random& random) {
  const std::string public_key = TRY(pki::public_key_pem(own.key_pem, random));
  std::string claims;
  json::Writer claim(claims);
  claim.begin_object();
  claim.member("publicKey", std::string_view(public_key));
  claim.end_object();
  http::Request request;
  request.method = "POST";
  request.path = "/coracle/v1/renew";
  request.headers = {{"accept", "application/json"}, {"content-type", "application/json"}};
  const std::string proof = TRY(pki::sign_token(claims, own.key_pem, random));
  json::Writer out(request.body);
  out.begin_object();
  out.member("certificate", std::string_view(own.certificate_pem));
  out.member("publicKey", std::string_view(public_key));
  out.member("proof", std::string_view(proof));
  out.end_object();
  return request;
}

CertificateRenewal::CertificateRenewal(port::Clock& clock,
                                       port::Network& network,
                                       port::Random& random,
                                       RenewalListener& listener)
    : clock_(clock),
      network_(network),
      random_(random),
      listener_(listener),
      timer_(clock.timer(*this)) {}

void CertificateRenewal::watch(const AgentIdentity& identity, std::string_view node_address) {
  servers_ = identity.servers;
  authority_ = identity.authority_pem;
  own_ = identity.own;
  api::record_expiry(api::OwnCertificate::kCa, authority_);
  api::record_expiry(api::OwnCertificate::kServing, own_.certificate_pem);
  api::record_expiry(api::OwnCertificate::kClient, own_.certificate_pem);
  attempts_ = 0;
  warned_ = false;
  const Result<pki::CertificateFacts> facts = pki::read_certificate(own_.certificate_pem);
  issued_ = facts ? facts->not_before + kCertificateBackdate : Wall{};
  due_ = facts ? renewal_time(*facts) : Wall{};
  if (std::exchange(watched_before_, true)) {
    renewing_ = false;
    return wait(std::max(due_ - issued_, seconds(1)));  // it has just been issued
  }
  renewing_ = !facts;
  if (facts && !node_address.empty() &&
      std::ranges::find(facts->names, node_address) == facts->names.end())
    renewing_ = true;
  const Wall now = clock_.trusted();
  const bool looks_wrong = now + kClockTolerance < issued_;
  wait(renewing_ || looks_wrong ? Duration{} : due_ - now);
}

void CertificateRenewal::renew_now() {
  renewing_ = true;
  if (client_ != nullptr) client_->close();
  ++attempts_;  // a request that is still open may be to a server that is gone
  wait({});
}

void CertificateRenewal::check_now() {
  if (!asking_) wait({});
}

std::optional<Wall> CertificateRenewal::cluster_time() const {
  if (!cluster_lead_) return std::nullopt;
  return Wall{clock_.now().ns} + *cluster_lead_;
}

// The alarm comes at once, to close the connection.
void CertificateRenewal::wait(Duration time) {
  asking_ = false;
  next_request_ = clock_.now() + std::min(time, checks_seldom_ ? kLookSeldom : kLookEvery);
  timer_->arm(clock_.now());
}

void CertificateRenewal::on_alarm(port::Timer&) {
  client_.reset();
  if (clock_.now() < next_request_) return timer_->arm(next_request_);
  asking_ = true;
  if (const Result<> asked = ask(); !asked) failed(asked.error().message);
}

Result<> CertificateRenewal::ask() {
  const port::Endpoint& server = servers_[attempts_ % servers_.size()];
  const http::Request request = renewing_ ? TRY(renewal_request(own_, random_)) : time_request();
  http::TlsClientOptions tls;
  tls.ca_pem = authority_;
  tls.server_name = "kubernetes";
  tls.server_subject = kApiServerSubject;
  tls.ignore_dates = true;
  auto context = TRY(http::make_tls_client(tls, random_));
  client_ = std::make_unique<http::Client>(clock_, network_, server, std::move(context));
  status_ = 0;
  body_.clear();
  client_->send(request, *this);
  return {};
}

void CertificateRenewal::on_body(std::string_view bytes) {
  if (body_.size() + bytes.size() <= kAnswerBytesMax) body_ += bytes;
}

void CertificateRenewal::on_end() {
  if (status_ != 200) return failed(client::read_error(status_, body_).message);
  const std::string answer = std::exchange(body_, {});
  if (!renewing_) return on_cluster_time(answer);
  if (const Result<> used = listener_.on_renewed(answer); !used) failed(used.error().message);
}

void CertificateRenewal::on_cluster_time(std::string_view answer) {
  json::Tree tree;
  const Result<json::Node> root = tree.parse(answer);
  const std::optional<Wall> told = root ? parse_rfc3339((*root)["time"].string()) : std::nullopt;
  if (!told) return failed("the server's answer has no time");
  cluster_lead_ = *told - Wall{clock_.now().ns};
  renewing_ = *told >= due_ || *told + kFutureIssue < issued_;
  wait(renewing_ ? Duration{} : due_ - *told);
}

void CertificateRenewal::on_failed(std::string_view why) {
  failed(why);
}

void CertificateRenewal::failed(std::string_view why) {
  if (renewing_ && !std::exchange(warned_, true))
    LOG(kWarn, "daemon: cannot renew the certificate; retrying", kv("error", why));
  ++attempts_;
  wait(Backoff(kRetryFirst, kRetryMax).after(static_cast<int64_t>(attempts_) + 1));
}

}  // namespace coracle::cluster
