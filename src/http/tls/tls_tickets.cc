// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/tls_tickets.h"

#include "base/bytes.h"
#include "http/tls/tls_mbed.h"
#include "pki/primitives.h"

namespace coracle::http {
namespace {

constexpr uint32_t kDaySeconds = 24 * 60 * 60;
constexpr size_t kKeyBytes = 32;

// A ticket: u32 day, nonce, body, tag. The body is encrypted: whether it is for TLS 1.3 (one
// byte), the length (u32) and DER of the client's certificate, the session as mbedTLS saves it.
constexpr size_t kDayBytes = 4;
constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = pki::kGcmTagBytes;
constexpr size_t kHeadBytes = kDayBytes + kNonceBytes;
constexpr size_t kBodyPrefixBytes = 5;

// In mbedTLS 4 a server that asks for no certificate has this result too, but its tickets name
// none.
constexpr uint32_t kResultOfResumption =
    MBEDTLS_VERSION_MAJOR >= 4 ? MBEDTLS_X509_BADCERT_SKIP_VERIFY : 0;

uint32_t day_of(Wall at) {
  return static_cast<uint32_t>(at.seconds() / kDaySeconds);
}

pki::GcmParameters parameters_of(const unsigned char* ticket, const char (&key)[kKeyBytes]) {
  const std::string_view head(reinterpret_cast<const char*>(ticket), kHeadBytes);
  return {{key, kKeyBytes}, head.substr(kDayBytes), head.substr(0, kDayBytes)};
}

// A ticket is written before TlsSession rejects a certificate that failed verification.
std::string_view certificate_for_ticket(const TicketIdentity& identity) {
  if (!uses_tls13(*identity.ssl)) return {};
  const mbedtls_x509_crt* peer = mbedtls_ssl_get_peer_cert(identity.ssl);
  if (peer == nullptr) return identity.resumed_certificate();
  return mbedtls_ssl_get_verify_result(identity.ssl) == 0 ? view(peer->raw) : std::string_view();
}

}  // namespace

// Anybody can offer a ticket seen on the network. mbedTLS may decline one that we could decrypt and
// go on with a full handshake, which ends with a certificate or with the result "missing".
std::string_view TicketIdentity::resumed_certificate() const {
  const bool resumed = uses_tls13(*ssl) &&
                       mbedtls_ssl_get_verify_result(ssl) == kResultOfResumption &&
                       mbedtls_ssl_get_peer_cert(ssl) == nullptr;
  return resumed && offered ? std::string_view(*offered) : std::string_view();
}

void TlsTickets::set_up(mbedtls_ssl_config& config, port::Random& random) {
  random_ = &random;
  random.fill(today_.bytes, kKeyBytes);  // it may be day 0
  mbedtls_ssl_conf_session_tickets_cb(&config, write, parse, this);
}

// Null: of a day whose key is forgotten or was never made.
const TlsTickets::Key* TlsTickets::key_of(uint32_t day) {
  const uint32_t today = day_of(now);
  if (today_.day != today) {
    yesterday_ = today_.day + 1 == today ? today_ : Key{};
    today_.day = today;
    random_->fill(today_.bytes, kKeyBytes);
  }
  if (day == today) return &today_;
  return day != 0 && day == yesterday_.day ? &yesterday_ : nullptr;
}

// NOLINTNEXTLINE(readability-function-size): the library says what is passed.
int TlsTickets::write(void* self,
                      const mbedtls_ssl_session* session,
                      unsigned char* start,
                      const unsigned char* end,
                      size_t* length,
                      uint32_t* lifetime) {
  TlsTickets& tickets = *static_cast<TlsTickets*>(self);
  const auto room = static_cast<size_t>(end - start);
  const std::string_view certificate = certificate_for_ticket(*tickets.identity);
  std::string head;
  put_u32(head, day_of(tickets.now));
  head.resize(kHeadBytes);
  tickets.random_->fill(&head[kDayBytes], kNonceBytes);
  head += uses_tls13(*tickets.identity->ssl) ? '\1' : '\0';
  put_u32(head, static_cast<uint32_t>(certificate.size()));
  head += certificate;
  if (room < head.size() + kTagBytes) return MBEDTLS_ERR_SSL_BUFFER_TOO_SMALL;
  head.copy(reinterpret_cast<char*>(start), head.size());
  size_t bytes = 0;
  const int saved = mbedtls_ssl_session_save(session, start + head.size(),
                                             room - head.size() - kTagBytes, &bytes);
  if (saved != 0) return saved;
  unsigned char* body = start + kHeadBytes;
  bytes += head.size() - kHeadBytes;
  const Key* key = tickets.key_of(day_of(tickets.now));
  *lifetime = kDaySeconds;
  *length = kHeadBytes + bytes + kTagBytes;
  return pki::gcm_encrypt(parameters_of(start, key->bytes),
                          {reinterpret_cast<const char*>(body), bytes}, body);
}

// Whatever is wrong with a ticket: the handshake goes on without it.
int TlsTickets::parse(void* self,
                      mbedtls_ssl_session* session,
                      unsigned char* ticket,
                      size_t length) {
  TlsTickets& tickets = *static_cast<TlsTickets*>(self);
  if (length < kHeadBytes + kBodyPrefixBytes + kTagBytes) return MBEDTLS_ERR_SSL_INVALID_MAC;
  const Key* key = tickets.key_of(get_u32(reinterpret_cast<const char*>(ticket)));
  if (key == nullptr) return MBEDTLS_ERR_SSL_SESSION_TICKET_EXPIRED;
  unsigned char* body = ticket + kHeadBytes;
  const size_t bytes = length - kHeadBytes - kTagBytes;
  const int opened =
      pki::gcm_decrypt(parameters_of(ticket, key->bytes),
                       {reinterpret_cast<const char*>(body), bytes + kTagBytes}, body);
  TicketIdentity& identity = *tickets.identity;
  if (opened != 0 || (body[0] != 0) != uses_tls13(*identity.ssl))
    return MBEDTLS_ERR_SSL_INVALID_MAC;
  std::string_view plain(reinterpret_cast<const char*>(body), bytes);
  const std::string_view certificate = plain.substr(kBodyPrefixBytes, get_u32(&plain[1]));
  plain.remove_prefix(kBodyPrefixBytes + certificate.size());
  // mbedTLS does not say which of several tickets it accepted, so all must name the same client.
  if (identity.offered && *identity.offered != certificate) return MBEDTLS_ERR_SSL_INVALID_MAC;
  identity.offered = certificate;
  return mbedtls_ssl_session_load(session, raw(plain), plain.size());
}

}  // namespace coracle::http
