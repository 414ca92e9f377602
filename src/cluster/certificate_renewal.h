// SPDX-License-Identifier: GPL-2.0-or-later
// Asks for the next certificate of this agent when two thirds of the life of the present one are
// over, also long after its end: the key proves who asks, so a device that was off for years comes
// back by itself. The age is measured by the cluster time, which it asks a server for, so the
// agent's own clock may be wrong.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/agent_identity.h"
#include "http/client.h"
#include "port/random.h"

namespace coracle::cluster {

class RenewalListener {
 public:
  // JSON as in take_join_answer. What cannot be used is asked for again.
  virtual Result<> on_renewed(std::string_view answer) = 0;

 protected:
  ~RenewalListener() = default;
};

class CertificateRenewal final : http::ClientEvents, port::Alarm {
 public:
  CertificateRenewal(port::Clock& clock,
                     port::Network& network,
                     port::Random& random,
                     RenewalListener& listener);
  CertificateRenewal(const CertificateRenewal&) = delete;
  CertificateRenewal& operator=(const CertificateRenewal&) = delete;

  // The first call renews a certificate that lacks `node_address`, unless that is empty.
  void watch(const AgentIdentity& identity, std::string_view node_address = {});
  void renew_now();  // whatever the age of the certificate
  void check_now();  // no server lets this agent in: perhaps its certificate has expired
  void check_seldom() { checks_seldom_ = true; }  // each check costs a TLS handshake
  std::optional<Wall> cluster_time() const;       // as a server has last told it
  void use_servers(std::vector<port::Endpoint> servers) { servers_ = std::move(servers); }

 private:
  void on_head(int status, const std::vector<http::Header>&) override { status_ = status; }
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(std::string_view why) override;
  void on_alarm(port::Timer& timer) override;
  Result<> ask();
  void on_cluster_time(std::string_view answer);
  void wait(Duration time);
  void failed(std::string_view why);

  port::Clock& clock_;
  port::Network& network_;
  port::Random& random_;
  RenewalListener& listener_;
  std::unique_ptr<port::Timer> timer_;
  std::vector<port::Endpoint> servers_;
  std::string authority_;
  pki::KeyAndCertificate own_;
  Wall issued_;
  Wall due_;
  bool renewing_ = false;  // otherwise the next request asks for the time
  bool checks_seldom_ = false;
  bool asking_ = false;
  Mono next_request_;
  std::optional<Duration> cluster_lead_;  // over the monotonic clock
  size_t attempts_ = 0;
  bool warned_ = false;
  bool watched_before_ = false;
  int status_ = 0;
  std::string body_;
  std::unique_ptr<http::Client> client_;
};

Result<http::Request> renewal_request(const pki::KeyAndCertificate& own, port::Random& random);

// When a certificate of ours shall be renewed: they are backdated by a fixed time.
Wall renewal_time(const pki::CertificateFacts& facts);
inline constexpr Duration kCertificateBackdate = seconds(int64_t{3650} * 86'400);

}  // namespace coracle::cluster
