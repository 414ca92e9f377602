// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/tls_session.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/ip.h"
#include "http/tls/client_hello.h"
#include "http/tls/critical_extensions.h"
#include "http/tls/tls_errors.h"
#include "http/tls/tls_session_core.h"

namespace coracle::http {
namespace {

using namespace std::string_view_literals;

#if defined(__arm__)  // ARMv7 has no instructions for AES.
constexpr bool kHasSlowAes = true;
#else
constexpr bool kHasSlowAes = false;
#endif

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

// In TLS 1.3 mbedTLS follows the client's order, and a PC puts AES first. So AES is withheld from a
// client that also has ChaCha20.
void TlsSession::Core::prefer_chacha() {
  constexpr uint16_t kTls13Chacha = 0x1303;
  const std::string_view input = kept.empty() ? fresh : kept;
  if (!offers_chacha && !input.empty()) offers_chacha = offers_cipher_suite(input, kTls13Chacha);
  server->settings.allow_tls13_aes(!offers_chacha.value_or(false));
}

void TlsSession::Core::fail_with(std::string_view what, int code) {
  state = State::kFailed;
  error_code = code;
  why = tls_error(what, code).message;
  const uint32_t problems = mbedtls_ssl_get_verify_result(&ssl);
  if (code == MBEDTLS_ERR_X509_CERT_VERIFY_FAILED && problems != UINT32_MAX) {
    why = join({what, ": ", verification_failure(problems)});
    if ((problems & MBEDTLS_X509_BADCERT_MISSING) != 0) failure = TlsFailure::kNoCertificate;
    if ((problems & MBEDTLS_X509_BADCERT_NOT_TRUSTED) != 0) failure = TlsFailure::kUnknownCa;
  }
  if (code == MBEDTLS_ERR_SSL_NO_CLIENT_CERTIFICATE) failure = TlsFailure::kNoCertificate;
  if (code == MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE) failure = TlsFailure::kRejected;
  if (client == nullptr || code != MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE) return;
  const std::string cause = offered_session != nullptr
                                ? std::string()  // the next attempt will tell
                                : explain_server_alert(alert, client->offers_tls13);
  if (cause.empty()) return;
  why = join({what, ": ", cause});
  failure = TlsFailure::kOther;  // The peer lacks a feature.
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
  const pki::LibraryLock lock;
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
  if (kHasSlowAes && core.server != nullptr) core.prefer_chacha();
  const pki::LibraryLock lock;
  if (core.client != nullptr) core.client->settings.offer_rsa_pss(core.offers_pss);
  const TolerantHandshake tolerance(core.client != nullptr);
  const int code = mbedtls_ssl_handshake(&core.ssl);
  if (core.server != nullptr) core.server->tickets.identity = nullptr;
  if (code == MBEDTLS_ERR_SSL_WANT_READ || code == MBEDTLS_ERR_SSL_WANT_WRITE) return core.state;
  if (code != 0) {
    core.fail_with("TLS handshake failed", code);
    // These are the codes of mbedTLS 2.28 and of later versions for a message that exceeds its
    // buffer.
    if (code == MBEDTLS_ERR_SSL_FEATURE_UNAVAILABLE || code == MBEDTLS_ERR_SSL_BAD_INPUT_DATA)
      core.why += " (the peer's certificate chain must be smaller than 16 KiB)";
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
  const pki::LibraryLock lock;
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
  const pki::LibraryLock lock;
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
  const pki::LibraryLock lock;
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

TlsFailure TlsSession::failure() const {
  return core_->failure;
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
  const bool is_from_ticket =
      core_->resumed_certificate != nullptr;  // verified when that was issued
  if (!is_from_ticket && mbedtls_ssl_get_verify_result(&core_->ssl) != 0) return identity;
  bool printable = true;
  for (const auto* each = &peer->subject; each != nullptr; each = each->next) {
    const std::string_view value = view(each->val);
    printable = printable && is_printable(value);
    if (view(each->oid) == kCommonNameOid) identity.common_name = value;
    if (view(each->oid) == kOrganizationOid) identity.organizations.emplace_back(value);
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
  const pki::LibraryLock lock;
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

// mbedTLS 3.6.6 and 4.1.0 offer RSA-PSS for TLS 1.3, and then refuse a server that uses it in TLS
// 1.2. The second attempt still offers both versions, so that nobody can force the older one.
std::unique_ptr<TlsSession> TlsSession::second_attempt() const {
#if defined(MBEDTLS_SSL_PROTO_TLS1_3)
  if (core_->client != nullptr && core_->offers_pss && !uses_tls13(core_->ssl) &&
      core_->error_code == MBEDTLS_ERR_SSL_ILLEGAL_PARAMETER) {
    auto session = std::make_unique<TlsSession>(core_->client, core_->started, TlsTicket());
    session->core_->offers_pss = false;
    return session;
  }
#endif
  return nullptr;
}

void TlsSession::save(TlsTicket& ticket) const {
  const pki::LibraryLock lock;
  auto saved = std::make_shared<TlsTicket::Saved>();
  if (mbedtls_ssl_get_session(&core_->ssl, &saved->session) == 0) ticket.saved_ = std::move(saved);
}

void TlsSession::remember() const {
  core_->remembers = true;  // TLS 1.3 sends its tickets after the handshake
  save(core_->client->last);
}

}  // namespace coracle::http
