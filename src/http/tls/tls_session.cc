// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/tls_session.h"

#include <algorithm>
#include <cstdio>

#include "base/bytes.h"
#include "base/ip.h"
#include "http/tls/ca_bundle.h"
#include "http/tls/name_constraints.h"
#include "http/tls/tls_errors.h"
#include "http/tls/tls_mbed.h"

namespace coracle::http {
namespace {

using namespace std::string_view_literals;

constexpr auto kCommonName = "\x55\x04\x03"sv;
constexpr auto kOrganization = "\x55\x04\x0a"sv;
constexpr int kSanAddress = 0x87;  // [7] IMPLICIT OCTET STRING
constexpr uint32_t kNoCertificate = MBEDTLS_X509_BADCERT_MISSING | MBEDTLS_X509_BADCERT_SKIP_VERIFY;
constexpr uint32_t kNameNotPermitted = MBEDTLS_X509_BADCERT_OTHER;
constexpr uint32_t kTimeFlags = MBEDTLS_X509_BADCERT_EXPIRED | MBEDTLS_X509_BADCERT_FUTURE;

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
    const bool counts = view(each->oid) == kCommonName || view(each->oid) == kOrganization;
    if (counts && view(each->val) == value) return true;
  }
  return false;
}

// A CA is its key: a renewed CA certificate is the same anchor.
bool keeps_anchors(const mbedtls_x509_crt& before, const mbedtls_x509_crt& after) {
  for (const auto* old = &before; old != nullptr; old = old->next) {
    const auto* each = &after;
    while (each != nullptr && view(each->pk_raw) != view(old->pk_raw))
      each = each->next;
    if (each == nullptr) return false;
  }
  return true;
}

bool is_printable(std::string_view name) {
  return std::ranges::none_of(
      name, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
}

}  // namespace

// The client's certificate from the ticket of a resumed TLS 1.3 session.
struct ResumedCertificate {
  ResumedCertificate() { mbedtls_x509_crt_init(&parsed); }
  ~ResumedCertificate() { mbedtls_x509_crt_free(&parsed); }
  ResumedCertificate(const ResumedCertificate&) = delete;
  ResumedCertificate& operator=(const ResumedCertificate&) = delete;
  mbedtls_x509_crt parsed;
};

struct TlsTicket::Saved {
  Saved() { mbedtls_ssl_session_init(&session); }
  ~Saved() { mbedtls_ssl_session_free(&session); }
  Saved(const Saved&) = delete;
  Saved& operator=(const Saved&) = delete;
  mbedtls_ssl_session session;
  // With a saved session, mbedTLS 3.6 offers only its TLS version. The next server may lack that.
  bool failed = false;
};

TlsTicket::TlsTicket() = default;
TlsTicket::~TlsTicket() = default;

struct TlsSession::Core {
  Core(const TlsSettings& settings, Wall at) : now(settings.ignore_dates ? "" : rfc3339(at)) {
    mbedtls_ssl_init(&ssl);
    identity.ssl = &ssl;
    const int code = mbedtls_ssl_setup(&ssl, &settings.config);
    ASSERT(code == 0);  // out of memory
    mbedtls_ssl_set_bio(&ssl, this, put, take, nullptr);
    mbedtls_ssl_set_verify(&ssl, verify, this);
  }
  ~Core() { mbedtls_ssl_free(&ssl); }
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  static int put(void* self, const unsigned char* bytes, size_t count);
  static int take(void* self, unsigned char* out, size_t room);
  static int verify(void* self, mbedtls_x509_crt* certificate, int depth, uint32_t* problems);
  void fail_with(std::string_view what, int code);
  uint32_t date_problems(const mbedtls_x509_crt& certificate, int depth) const;
  void note_time_problems(const mbedtls_x509_crt& certificate, uint32_t problems);
  std::string verification_failure(uint32_t problems) const;
  void check_server(const mbedtls_x509_crt& certificate, int depth, uint32_t& problems);
  void verify_with_system_cas(mbedtls_x509_crt& chain, uint32_t& problems);
  void restore_identity();
  const mbedtls_x509_crt* peer_certificate() const;
  void check_peer();

  std::shared_ptr<const TlsServerContext> server;
  std::shared_ptr<const TlsClientContext> client;
  mbedtls_ssl_context ssl;
  std::string now;   // empty: dates are not checked
  std::string kept;  // input of earlier events
  size_t kept_taken = 0;
  std::string_view fresh;  // input of this event
  size_t reads_left = SIZE_MAX;
  std::string output;
  std::string why;
  std::string validity_limit;  // that a certificate of the peer violates
  TicketIdentity identity;     // server side
  std::unique_ptr<ResumedCertificate> resumed_certificate;
  std::shared_ptr<TlsTicket::Saved> offered_session;  // client side, during the handshake
  const mbedtls_x509_crt* system_anchors = nullptr;   // during verify_with_system_cas()
  uint32_t issuer_problems = 0;                       // of the server's chain above its certificate
  int alert = -1;  // that ended the handshake, if it was readable
  int error_code = 0;
  State state = State::kHandshaking;
  bool saw_certificates = false;
  bool remembers = false;  // TlsSession::remember() was called
};

int TlsSession::Core::put(void* self, const unsigned char* bytes, size_t count) {
  static_cast<Core*>(self)->output.append(reinterpret_cast<const char*>(bytes), count);
  return static_cast<int>(count);
}

int TlsSession::Core::take(void* self, unsigned char* out, size_t room) {
  Core& core = *static_cast<Core*>(self);
  char* to = reinterpret_cast<char*>(out);
  if (core.reads_left == 0) return MBEDTLS_ERR_SSL_WANT_READ;
  if (core.reads_left != SIZE_MAX) core.reads_left--;
  if (core.kept_taken < core.kept.size()) {
    const size_t count = core.kept.copy(to, room, core.kept_taken);
    core.kept_taken += count;
    return static_cast<int>(count);
  }
  if (core.fresh.empty()) return MBEDTLS_ERR_SSL_WANT_READ;
  const size_t count = core.fresh.copy(to, room);
  core.fresh.remove_prefix(count);
  return static_cast<int>(count);
}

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
  const bool is_untrusted = (*problems & MBEDTLS_X509_BADCERT_NOT_TRUSTED) != 0;
  if (depth == 0 && is_untrusted && core.system_anchors == nullptr)
    core.verify_with_system_cas(*certificate, *problems);
  return 0;
}

// Verifies the whole chain again. Of the first result, only that for the server's name stays.
void TlsSession::Core::verify_with_system_cas(mbedtls_x509_crt& chain, uint32_t& problems) {
  mbedtls_x509_crt anchors;
  mbedtls_x509_crt_init(&anchors);
  if (load_issuers(client->system_cas, chain, anchors)) {
    system_anchors = &anchors;
    issuer_problems = 0;
    validity_limit.clear();
    uint32_t found = UINT32_MAX;  // also the result of an internal error
    mbedtls_x509_crt_verify(&chain, &anchors, nullptr, nullptr, &found, verify, this);
    problems = found | (problems & MBEDTLS_X509_BADCERT_CN_MISMATCH);
    system_anchors = nullptr;
  }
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
  const auto& anchors = system_anchors != nullptr ? *system_anchors : client->settings.anchors;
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

void TlsSession::Core::fail_with(std::string_view what, int code) {
  state = State::kFailed;
  error_code = code;
  why = tls_error(what, code).message;
  const uint32_t problems = mbedtls_ssl_get_verify_result(&ssl);
  if (code == MBEDTLS_ERR_X509_CERT_VERIFY_FAILED && problems != UINT32_MAX)
    why = join({what, ": ", verification_failure(problems)});
  if (client == nullptr || code != MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE) return;
  const std::string cause = offered_session != nullptr
                                ? std::string()  // the next attempt will tell
                                : explain_server_alert(alert, client->offers_tls13);
  if (!cause.empty()) why = join({what, ": ", cause});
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

TlsSession::TlsSession(std::shared_ptr<const TlsServerContext> context, Wall now)
    : core_(std::make_unique<Core>(context->settings, now)) {
  context->tickets.now = now;
  core_->server = std::move(context);
}

TlsSession::TlsSession(std::shared_ptr<const TlsClientContext> context,
                       Wall now,
                       const TlsTicket& ticket)
    : core_(std::make_unique<Core>(context->settings, now)) {
  core_->client = std::move(context);
  const std::string& name = core_->client->server_name;
  const char* dns_name = name.empty() || parse_ip(name) ? nullptr : name.c_str();
  const int code = mbedtls_ssl_set_hostname(&core_->ssl, dns_name);
  if (code != 0) core_->fail_with("invalid TLS server name", code);
  // A refused session only means a full handshake.
  const TlsTicket& used = ticket.saved_ != nullptr ? ticket : core_->client->last;
  if (used.saved_ == nullptr || used.saved_->failed) return;
  mbedtls_ssl_set_session(&core_->ssl, &used.saved_->session);
  core_->offered_session = used.saved_;
}

TlsSession::~TlsSession() = default;

void TlsSession::receive(std::string_view cipher) {
  ASSERT(core_->fresh.empty());
  core_->fresh = cipher;
}

void TlsSession::keep_rest() {
  Core& core = *core_;
  if (core.kept_taken == core.kept.size()) {
    if (core.kept.capacity() > 0) std::string().swap(core.kept);
    core.kept_taken = 0;
  }
  core.kept += core.fresh;
  core.fresh = {};
}

TlsSession::State TlsSession::handshake() {
  Core& core = *core_;
  if (core.state != State::kHandshaking) return core.state;
  if (core.alert < 0) core.alert = leading_alert(core.fresh);
  if (core.server != nullptr) core.server->tickets.identity = &core.identity;
  const int code = mbedtls_ssl_handshake(&core.ssl);
  if (core.server != nullptr) core.server->tickets.identity = nullptr;
  if (code == MBEDTLS_ERR_SSL_WANT_READ || code == MBEDTLS_ERR_SSL_WANT_WRITE) return core.state;
  if (code != 0) {
    core.fail_with("TLS handshake failed", code);
    if (core.offered_session != nullptr) core.offered_session->failed = true;
    return core.state;
  }
  core.state = State::kOpen;
  core.offered_session.reset();
  core.restore_identity();
  core.check_peer();
  if (core.client != nullptr && core.client->single_use) core.client->settings.release_anchors();
  return core.state;
}

// mbedTLS reads a record's header, then its body, and never ahead.
TlsSession::State TlsSession::handshake_one_record() {
  core_->reads_left = 2;
  const State state = handshake();
  core_->reads_left = SIZE_MAX;
  return state;
}

bool TlsSession::has_handshake_input() const {
  return core_->state == State::kHandshaking && core_->kept_taken < core_->kept.size();
}

size_t TlsSession::read(char* out, size_t bytes) {
  Core& core = *core_;
  auto* to = reinterpret_cast<unsigned char*>(out);
  while (core.state == State::kOpen) {
    int code = mbedtls_ssl_read(&core.ssl, to, bytes);
    // A TLS 1.3 client gets WANT_READ once for each ticket, although more input may be there.
    if (code == MBEDTLS_ERR_SSL_WANT_READ && mbedtls_ssl_check_pending(&core.ssl) != 0)
      code = mbedtls_ssl_read(&core.ssl, to, bytes);
    if (code > 0) return static_cast<size_t>(code);
#if defined(MBEDTLS_ERR_SSL_RECEIVED_NEW_SESSION_TICKET)
    if (code == MBEDTLS_ERR_SSL_RECEIVED_NEW_SESSION_TICKET) {
      if (core.remembers) remember();
      continue;
    }
#endif
    if (code == MBEDTLS_ERR_SSL_WANT_READ || code == MBEDTLS_ERR_SSL_WANT_WRITE) break;
    if (code == 0 || code == MBEDTLS_ERR_SSL_PEER_CLOSE_NOTIFY) {
      core.state = State::kClosed;
    } else {
      core.fail_with("TLS read failed", code);
    }
  }
  return 0;
}

void TlsSession::write(std::string_view plain) {
  Core& core = *core_;
  while (!plain.empty() && core.state == State::kOpen) {
    const int code = mbedtls_ssl_write(&core.ssl, raw(plain), plain.size());
    if (code > 0) {
      plain.remove_prefix(static_cast<size_t>(code));
    } else {
      core.fail_with("TLS write failed",
                     code);  // put() never refuses, so this is not about waiting
    }
  }
}

void TlsSession::close() {
  if (core_->state == State::kOpen) mbedtls_ssl_close_notify(&core_->ssl);
  if (core_->state != State::kFailed) core_->state = State::kClosed;
}

std::string TlsSession::take_output() {
  return std::exchange(core_->output, {});
}
size_t TlsSession::output_bytes() const {
  return core_->output.size();
}
TlsSession::State TlsSession::state() const {
  return core_->state;
}
std::string_view TlsSession::why() const {
  return core_->why;
}

std::string TlsSession::explain_failure() const {
  const Core& core = *core_;
  if (core.error_code == MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE) {
    const std::string cause = explain_server_alert(core.alert, core.client->offers_tls13);
    return !cause.empty()
               ? cause
               : "the server refused the connection; it may require a client certificate";
  }
  if (core.error_code != MBEDTLS_ERR_X509_CERT_VERIFY_FAILED) return core.why;
  return core.verification_failure(mbedtls_ssl_get_verify_result(&core.ssl));
}

bool TlsSession::chose_http2() const {
  const char* chosen = mbedtls_ssl_get_alpn_protocol(&core_->ssl);
  return chosen != nullptr && chosen == "h2"sv;
}

PeerIdentity TlsSession::peer() const {
  PeerIdentity identity;
  const mbedtls_x509_crt* peer = core_->peer_certificate();
  if (core_->state != State::kOpen || peer == nullptr) return identity;
  if (mbedtls_ssl_get_verify_result(&core_->ssl) != 0) return identity;
  bool printable = true;
  for (const auto* each = &peer->subject; each != nullptr; each = each->next) {
    const std::string_view value = view(each->val);
    printable = printable && is_printable(value);
    if (view(each->oid) == kCommonName) identity.common_name = value;
    if (view(each->oid) == kOrganization) identity.organizations.emplace_back(value);
  }
  if (!printable) return {};  // names with control characters name nobody
  identity.serial = hex(view(peer->serial));
  identity.verified =
      mbedtls_md(mbedtls_md_info_from_type(MBEDTLS_MD_SHA256), peer->raw.p, peer->raw.len,
                 reinterpret_cast<unsigned char*>(identity.fingerprint.data())) == 0;
  return identity;
}

bool TlsSession::is_trusted_by(const TlsServerContext& context) const {
  mbedtls_x509_crt& anchors = context.settings.anchors;
  if (keeps_anchors(core_->server->settings.anchors, anchors)) return true;
  if (core_->state != State::kOpen) return false;
  const mbedtls_x509_crt* peer = core_->peer_certificate();
  if (peer == nullptr) return true;
  uint32_t problems = 0;
  // The library does not change the certificate, although it is not declared const.
  mbedtls_x509_crt_verify(const_cast<mbedtls_x509_crt*>(peer), &anchors, nullptr, nullptr,
                          &problems, nullptr, nullptr);
  return (problems & ~kTimeFlags) == 0;
}

bool TlsSession::resumed() const {
  return core_->state == State::kOpen && !core_->saw_certificates;
}

bool TlsSession::failed_to_resume() const {
  return core_->offered_session != nullptr && core_->offered_session->failed;
}

void TlsSession::save(TlsTicket& ticket) const {
  auto saved = std::make_shared<TlsTicket::Saved>();
  if (mbedtls_ssl_get_session(&core_->ssl, &saved->session) == 0) ticket.saved_ = std::move(saved);
}

void TlsSession::remember() const {
  core_->remembers = true;  // TLS 1.3 sends its tickets after the handshake
  save(core_->client->last);
}

}  // namespace coracle::http
