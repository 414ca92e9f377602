// SPDX-License-Identifier: GPL-2.0-or-later
// The certificates of an agent whose control plane is an ordinary Kubernetes. The kubeconfig is
// only read: its credentials are the node's own, or bootstrap the node's first certificate and
// replace one that has expired.
#pragma once

#include <optional>
#include <string>

#include "cluster/foreign/certificate_rotation.h"
#include "config/config.h"
#include "config/layout.h"

namespace coracle::cluster {

// Whether the options and the data directory ask for such an agent.
bool joins_by_kubeconfig(const Config& config, port::Disk& disk);
bool has_kubelet_credentials(port::Disk& disk, const std::string& data_dir);

class KubeletCredentials final : CertificateRotation::Owner {
 public:
  class Listener {
   public:
    virtual void on_client_certificate() = 0;
    virtual void on_serving_certificate() = 0;

   protected:
    ~Listener() = default;
  };

  KubeletCredentials(Host host, const Config& config, const Layout& layout, Listener& listener);

  Result<> start();
  const port::Endpoint& server() const { return kubeconfig_.server; }
  bool has_client_certificate() const { return !client_.current().certificate_pem.empty(); }
  const std::string& problem() const { return problem_; }  // why there is none
  http::TlsClientOptions client_tls() const;
  http::TlsServerOptions serving_tls() const;  // self-signed until one is issued
  void on_unauthorized();                      // the API server has refused the certificate
  void on_time_step();

 private:
  void find_credentials(CertificateRotation& rotation, bool is_refused) override;
  void on_certificate(CertificateRotation& rotation) override;
  void on_waiting(CertificateRotation& rotation, const std::string& why) override;
  Kubeconfig with_own_certificate() const;
  void start_serving_rotation();

  Host host_;
  const Config& config_;
  Listener& listener_;
  const pki::CertificateOptions serving_subject_;
  Kubeconfig kubeconfig_;
  std::optional<std::string> saved_serving_;  // as read at the start
  port::JobHandle kubeconfig_read_;
  bool uses_kubeconfig_ = false;  // for requests, instead of the own certificate
  std::string problem_ = "waiting for the client certificate";
  pki::KeyAndCertificate self_signed_;
  CertificateRotation client_;
  std::optional<CertificateRotation> serving_;
};

}  // namespace coracle::cluster
