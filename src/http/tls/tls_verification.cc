// SPDX-License-Identifier: GPL-2.0-or-later
// Whether a TlsSession accepts the certificate of its peer, and why not.
#include <cstdio>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ip.h"
#include "http/tls/ca_bundle.h"
#include "http/tls/name_constraints.h"
#include "http/tls/tls_session_core.h"

namespace coracle::http {
namespace {

constexpr int kSanAddress = 0x87;  // [7] IMPLICIT OCTET STRING
constexpr uint32_t kNoCertificate = MBEDTLS_X509_BADCERT_MISSING | MBEDTLS_X509_BADCERT_SKIP_VERIFY;
constexpr uint32_t kNameNotPermitted = MBEDTLS_X509_BADCERT_OTHER;

// In the form of rfc3339(), whose texts order as the times do.
std::string text(const mbedtls_x509_time& at) {
  char out[32];
  std::snprintf(out, sizeof out, "%04d-%02d-%02dT%02d:%02d:%02dZ", at.year, at.mon, at.day, at.hour,
                at.min, at.sec);
  return out;
}

uint32_t time_problems(const mbedtls_x509_crt& certificate, const std::string& now) {
  if (now.empty()) return 0;
  if (now < text(certificate.valid_from)) return MBEDTLS_X509_BADCERT_FUTURE;
  if (now > text(certificate.valid_to)) return MBEDTLS_X509_BADCERT_EXPIRED;
  return 0;
}

// mbedTLS 2.28 compares host names only with DNS names, never with addresses.
bool names_address(const mbedtls_x509_crt& certificate, const Ip& address) {
  for (const auto* each = &certificate.subject_alt_names; each != nullptr; each = each->next) {
    if (each->buf.tag == kSanAddress && view(each->buf) == address.bytes()) return true;
  }
  return false;
}

bool has_subject(const mbedtls_x509_crt& certificate, std::string_view value) {
  for (const auto* each = &certificate.subject; each != nullptr; each = each->next) {
    const bool counts = view(each->oid) == kCommonNameOid || view(each->oid) == kOrganizationOid;
    if (counts && view(each->val) == value) return true;
  }
  return false;
}

// mbedTLS looks for an issuer only later in the chain, but peers may send them in any order (RFC
// 8446 4.4.2). Returns whether the order has changed.
bool put_issuers_last(mbedtls_x509_crt& leaf) {
  std::vector<mbedtls_x509_crt*> rest;
  for (mbedtls_x509_crt* each = leaf.next; each != nullptr; each = each->next)
    rest.push_back(each);
  std::vector<mbedtls_x509_crt*> chain = {&leaf};
  for (size_t i = 0; i < chain.size(); ++i) {
    for (mbedtls_x509_crt*& each : rest) {
      if (each != nullptr && view(each->subject_raw) == view(chain[i]->issuer_raw))
        chain.push_back(std::exchange(each, nullptr));
    }
  }
  std::erase(rest, nullptr);
  chain.insert(chain.end(), rest.begin(), rest.end());
  chain.push_back(nullptr);
  bool has_changed = false;
  for (size_t i = 0; i + 1 < chain.size(); ++i)
    has_changed = std::exchange(chain[i]->next, chain[i + 1]) != chain[i + 1] || has_changed;
  return has_changed;
}

}  // namespace

int TlsSession::Core::verify(void* self,
                             mbedtls_x509_crt* certificate,
                             int depth,
                             uint32_t* problems) {
  Core& core = *static_cast<Core*>(self);
  core.saw_certificates = true;
  *problems = (*problems & ~kTimeFlags) | core.date_problems(*certificate, depth);
  core.note_time_problems(*certificate, *problems);
  if (core.client == nullptr) return 0;
  core.check_server(*certificate, depth, *problems);
  if (depth == 0 && core.tried_anchors == nullptr) core.find_other_path(*certificate, *problems);
  return 0;
}

void TlsSession::Core::find_other_path(mbedtls_x509_crt& chain, uint32_t& problems) {
  const auto is_untrusted = [&] { return (problems & MBEDTLS_X509_BADCERT_NOT_TRUSTED) != 0; };
  if (is_untrusted() && put_issuers_last(chain))
    verify_again(chain, client->settings.anchors, problems);
  if (is_untrusted()) verify_with_system_cas(chain, problems);
}

// Of the first result, only that for the server's name stays.
void TlsSession::Core::verify_again(mbedtls_x509_crt& chain,
                                    mbedtls_x509_crt& anchors,
                                    uint32_t& problems) {
  tried_anchors = &anchors;
  issuer_problems = 0;
  validity_limit.clear();
  uint32_t found = UINT32_MAX;  // also the result of an internal error
  mbedtls_x509_crt_verify(&chain, &anchors, nullptr, nullptr, &found, verify, this);
  problems = found | (problems & MBEDTLS_X509_BADCERT_CN_MISMATCH);
  tried_anchors = nullptr;
}

void TlsSession::Core::verify_with_system_cas(mbedtls_x509_crt& chain, uint32_t& problems) {
  mbedtls_x509_crt anchors;
  mbedtls_x509_crt_init(&anchors);
  if (load_issuers(client->system_cas, chain, anchors)) verify_again(chain, anchors, problems);
  mbedtls_x509_crt_free(&anchors);
}

// Called from the top of the chain down to the server's own certificate, at depth 0.
void TlsSession::Core::check_server(const mbedtls_x509_crt& certificate,
                                    int depth,
                                    uint32_t& problems) {
  const std::string& name = client->server_name;
  if (depth != 0) {
    if (!name.empty() && !permits_server_name(certificate, name)) problems |= kNameNotPermitted;
    issuer_problems |= std::exchange(problems, 0);
    return;
  }
  // As in Go, a certificate that is itself in the bundle needs no issuer.
  const auto& anchors = tried_anchors != nullptr ? *tried_anchors : client->settings.anchors;
  if (bundle_contains(anchors, certificate)) {
    problems &= ~uint32_t{MBEDTLS_X509_BADCERT_NOT_TRUSTED};
  } else {
    problems |= issuer_problems;
  }
  const std::string& subject = client->server_subject;
  if (!subject.empty() && !has_subject(certificate, subject))
    problems |= MBEDTLS_X509_BADCERT_CN_MISMATCH;
  const auto address = parse_ip(name);
  if (address && !names_address(certificate, *address))
    problems |= MBEDTLS_X509_BADCERT_CN_MISMATCH;
}

uint32_t TlsSession::Core::date_problems(const mbedtls_x509_crt& certificate, int depth) const {
  const uint32_t problems = time_problems(certificate, now);
  const bool is_extended = problems == MBEDTLS_X509_BADCERT_EXPIRED && depth == 0 &&
                           server != nullptr && server->extensions != nullptr &&
                           server->extensions->is_extended(hex(view(certificate.serial)));
  return is_extended ? 0 : problems;
}

void TlsSession::Core::note_time_problems(const mbedtls_x509_crt& certificate, uint32_t problems) {
  if ((problems & MBEDTLS_X509_BADCERT_FUTURE) != 0) validity_limit = text(certificate.valid_from);
  if ((problems & MBEDTLS_X509_BADCERT_EXPIRED) != 0) validity_limit = text(certificate.valid_to);
}

// The most fundamental of the problems.
std::string TlsSession::Core::verification_failure(uint32_t problems) const {
  constexpr uint32_t kUsageFlags = MBEDTLS_X509_BADCERT_KEY_USAGE |
                                   MBEDTLS_X509_BADCERT_EXT_KEY_USAGE |
                                   MBEDTLS_X509_BADCERT_NS_CERT_TYPE;
  constexpr uint32_t kAlgorithmFlags =
      MBEDTLS_X509_BADCERT_BAD_MD | MBEDTLS_X509_BADCERT_BAD_PK | MBEDTLS_X509_BADCERT_BAD_KEY;
  if ((problems & MBEDTLS_X509_BADCERT_NOT_TRUSTED) != 0)
    return "the certificate is signed by an unknown authority";
  if ((problems & MBEDTLS_X509_BADCERT_CN_MISMATCH) != 0 && client != nullptr) {
    const std::string& name = client->server_name;
    const std::string& subject = client->server_subject;
    return join({"the certificate is not valid for ", name,
                 name.empty() || subject.empty() ? "" : " as ", subject});
  }
  if ((problems & kNameNotPermitted) != 0 && client != nullptr)
    return join({"the name constraints of the CA do not permit ", client->server_name});
  if (!validity_limit.empty() && now < validity_limit)
    return join({"the clock of this node is behind: it reads ", now,
                 ", and the certificate is valid only from ", validity_limit, "; set the clock"});
  if (!validity_limit.empty())
    return join({"the certificate expired at ", validity_limit, " (the clock of this node reads ",
                 now, ")"});
  if ((problems & kUsageFlags) != 0)
    return join({"the key usage of the certificate does not allow ",
                 client != nullptr ? "server" : "client", " authentication"});
  if ((problems & kAlgorithmFlags) != 0)
    return "the certificate uses an unsupported or weak hash, key type or key size";
  if ((problems & MBEDTLS_X509_BADCERT_MISSING) != 0) return "the peer sent no certificate";
  return "certificate verification failed";
}

void TlsSession::Core::restore_identity() {
  const std::string_view der = identity.resumed_certificate();
  if (!der.empty()) {
    resumed_certificate = std::make_unique<ResumedCertificate>();
    const int code = mbedtls_x509_crt_parse_der(&resumed_certificate->parsed, raw(der), der.size());
    if (code != 0) fail_with("invalid client certificate", code);
  }
  identity.offered.reset();
}

const mbedtls_x509_crt* TlsSession::Core::peer_certificate() const {
  return resumed_certificate != nullptr ? &resumed_certificate->parsed
                                        : mbedtls_ssl_get_peer_cert(&ssl);
}

// The server asks for a certificate without insisting; one that is sent must be good. A resumed
// session brings its certificate along, so its times are looked at again.
void TlsSession::Core::check_peer() {
  const mbedtls_x509_crt* peer = peer_certificate();
  if (server == nullptr || state != State::kOpen || peer == nullptr) return;
  const uint32_t problems = mbedtls_ssl_get_verify_result(&ssl) | date_problems(*peer, 0);
  if ((problems & ~kNoCertificate) == 0) return;
  note_time_problems(*peer, date_problems(*peer, 0));
  mbedtls_ssl_send_alert_message(&ssl, MBEDTLS_SSL_ALERT_LEVEL_FATAL,
                                 MBEDTLS_SSL_ALERT_MSG_BAD_CERT);
  fail_with("invalid client certificate", MBEDTLS_ERR_X509_CERT_VERIFY_FAILED);
}

}  // namespace coracle::http
