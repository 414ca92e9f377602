// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/tls_tickets.h"

#include <mbedtls/gcm.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "http/tls/tls_mbed.h"

namespace coracle::http {
namespace {

constexpr uint32_t kDaySeconds = 24 * 60 * 60;
constexpr size_t kKeyBytes = 32;

// A ticket: u32 day, nonce, the session as mbedTLS saves it, tag.
constexpr size_t kDayBytes = 4;
constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = 16;
constexpr size_t kHeadBytes = kDayBytes + kNonceBytes;

uint32_t day_of(Wall at) {
  return static_cast<uint32_t>(at.seconds() / kDaySeconds);
}

struct Cipher {
  explicit Cipher(const unsigned char (&key)[kKeyBytes]) {
    mbedtls_gcm_init(&gcm);
    ASSERT(mbedtls_gcm_setkey(&gcm, MBEDTLS_CIPHER_ID_AES, key, 8 * kKeyBytes) == 0);
  }
  ~Cipher() { mbedtls_gcm_free(&gcm); }
  Cipher(const Cipher&) = delete;
  Cipher& operator=(const Cipher&) = delete;
  mbedtls_gcm_context gcm;
};

}  // namespace

void TlsTickets::set_up(mbedtls_ssl_config& config, port::Random& random) {
  random_ = &random;
  random.fill(reinterpret_cast<char*>(today_.bytes), kKeyBytes);  // it may be day 0
  mbedtls_ssl_conf_session_tickets_cb(&config, write, parse, this);
}

// Null: of a day whose key is forgotten or was never made.
const TlsTickets::Key* TlsTickets::key_of(uint32_t day) {
  const uint32_t today = day_of(now);
  if (today_.day != today) {
    yesterday_ = today_.day + 1 == today ? today_ : Key{};
    today_.day = today;
    random_->fill(reinterpret_cast<char*>(today_.bytes), kKeyBytes);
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
  if (room < kHeadBytes + kTagBytes) return MBEDTLS_ERR_SSL_BUFFER_TOO_SMALL;
  std::string head;
  put_u32(head, day_of(tickets.now));
  head.resize(kHeadBytes);
  tickets.random_->fill(&head[kDayBytes], kNonceBytes);
  head.copy(reinterpret_cast<char*>(start), kHeadBytes);
  unsigned char* body = start + kHeadBytes;
  size_t bytes = 0;
  const int saved = mbedtls_ssl_session_save(session, body, room - kHeadBytes - kTagBytes, &bytes);
  if (saved != 0) return saved;
  Cipher cipher(tickets.key_of(day_of(tickets.now))->bytes);
  *lifetime = kDaySeconds;
  *length = kHeadBytes + bytes + kTagBytes;
  return mbedtls_gcm_crypt_and_tag(&cipher.gcm, MBEDTLS_GCM_ENCRYPT, bytes, start + kDayBytes,
                                   kNonceBytes, start, kDayBytes, body, body, kTagBytes,
                                   body + bytes);
}

// Whatever is wrong with a ticket: the handshake goes on without it.
int TlsTickets::parse(void* self,
                      mbedtls_ssl_session* session,
                      unsigned char* ticket,
                      size_t length) {
  TlsTickets& tickets = *static_cast<TlsTickets*>(self);
  if (length < kHeadBytes + kTagBytes) return MBEDTLS_ERR_SSL_INVALID_MAC;
  const Key* key = tickets.key_of(get_u32(reinterpret_cast<const char*>(ticket)));
  if (key == nullptr) return MBEDTLS_ERR_SSL_SESSION_TICKET_EXPIRED;
  unsigned char* body = ticket + kHeadBytes;
  const size_t bytes = length - kHeadBytes - kTagBytes;
  Cipher cipher(key->bytes);
  const int opened =
      mbedtls_gcm_auth_decrypt(&cipher.gcm, bytes, ticket + kDayBytes, kNonceBytes, ticket,
                               kDayBytes, body + bytes, kTagBytes, body, body);
  return opened != 0 ? MBEDTLS_ERR_SSL_INVALID_MAC : mbedtls_ssl_session_load(session, body, bytes);
}

}  // namespace coracle::http
