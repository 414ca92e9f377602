// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/monitoring/certificate_metrics.h"

#include <array>

#include "pki/certificate.h"

namespace coracle::api {

namespace {

constexpr std::string_view kCertificateLabels[] = {"ca", "peer-ca", "serving", "client", "admin"};
constinit std::array<Wall, std::size(kCertificateLabels)> certificate_expiries =
    {};  // 0: not in use

}  // namespace

void record_expiry(OwnCertificate which, std::string_view pem) {
  if (const Result<pki::CertificateFacts> facts = pki::read_certificate(pem))
    certificate_expiries[static_cast<size_t>(which)] = facts->not_after;
}

void write_certificate_metrics(metrics::Text& out) {
  out.family("coracle_certificate_expiration_timestamp_seconds", metrics::Type::kGauge,
             "When a certificate in use expires.");
  for (size_t at = 0; at < certificate_expiries.size(); ++at) {
    if (certificate_expiries[at] == Wall{}) continue;
    out.sample(metrics::labels({{"certificate", kCertificateLabels[at]}}),
               certificate_expiries[at] - Wall{});
  }
}

void write_kubelet_certificate_metrics(Wall now, metrics::Text& out) {
  const auto write = [&](std::string_view name, OwnCertificate which) {
    const Wall expiry = certificate_expiries[static_cast<size_t>(which)];
    out.family(name, metrics::Type::kGauge, "Time until the certificate expires.");
    if (expiry != Wall{}) out.sample({}, seconds((expiry - now).seconds()));
  };
  write("kubelet_certificate_manager_server_ttl_seconds", OwnCertificate::kServing);
  write("kubelet_certificate_manager_client_ttl_seconds", OwnCertificate::kClient);
}

}  // namespace coracle::api
