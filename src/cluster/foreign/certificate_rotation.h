// SPDX-License-Identifier: GPL-2.0-or-later
// One certificate of a kubelet: kept in a file, requested by a CertificateSigningRequest, and
// requested again with a new key after 70 to 90 % of its life (upstream client-go
// util/certificate).
#pragma once

#include <memory>
#include <string>

#include "base/backoff.h"
#include "cluster/foreign/kubeconfig_file.h"
#include "cluster/host.h"
#include "http/client.h"

namespace coracle::cluster {

http::TlsClientOptions tls_options(const Kubeconfig& config);

class CertificateRotation final : http::ClientEvents, port::Alarm {
 public:
  class Owner {
   public:
    // Calls ask_with(), now or later. `is_refused`: the API server has not accepted the last ones.
    virtual void find_credentials(CertificateRotation& rotation, bool is_refused) = 0;
    virtual void on_certificate(CertificateRotation& rotation) = 0;
    virtual void on_waiting(CertificateRotation& rotation, const std::string& why) = 0;

   protected:
    ~Owner() = default;
  };

  // Of `subject`, the names and the usage count.
  CertificateRotation(Host host, std::string path, pki::CertificateOptions subject, Owner& owner);
  CertificateRotation(const CertificateRotation&) = delete;
  CertificateRotation& operator=(const CertificateRotation&) = delete;

  // Takes the certificate in `text`, which is the saved file, or `given`, whichever fits the
  // subject and ends later.
  void start(const std::optional<std::string>& text, const pki::KeyAndCertificate& given);
  void ask_with(const Result<Kubeconfig>& credentials);  // answers Owner::find_credentials()
  const pki::KeyAndCertificate& current() const { return current_; }  // empty until there is one
  void renew_now();
  void check();  // the clock has been set

 private:
  void on_alarm(port::Timer& timer) override;
  void on_head(int status, const std::vector<http::Header>&) override { status_ = status; }
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(std::string_view why) override { retry(std::string(why)); }

  Result<pki::CertificateFacts> examine(const pki::KeyAndCertificate& pair) const;
  Result<> send(const Kubeconfig& config);
  Result<std::string> request_body();
  Result<> take_answer();
  void retry(const std::string& why);

  Host host_;
  const std::string path_;
  const pki::CertificateOptions subject_;
  Owner& owner_;
  pki::KeyAndCertificate current_;
  Wall due_;                          // by the time of day, for a certificate of an earlier run
  std::optional<Mono> due_by_timer_;  // for one of this run, whatever the time of day
  Mono refusals_count_from_;
  std::string key_;           // of the request under way; empty: there is none
  std::string request_name_;  // empty until it is created
  std::string last_reason_;
  Backoff backoff_{milliseconds(250), seconds(30)};
  bool was_denied_ = false;
  bool is_refused_ = false;
  bool is_asking_ = false;
  int status_ = 0;
  std::string body_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<http::Client> client_;
};

}  // namespace coracle::cluster
