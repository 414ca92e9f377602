// SPDX-License-Identifier: GPL-2.0-or-later
// Session tickets (RFC 5077). A ticket holds all that it takes to read its session, so the keys
// that seal tickets are of chance, one a day, never leave the memory of this process and are
// forgotten on the second day: whoever steals a disk or the authority's key reads no session of the
// past. Private to http/tls*.cc.
#pragma once

#include <optional>
#include <string>

#include <mbedtls/ssl.h>

#include "base/time.h"
#include "port/random.h"

namespace coracle::http {

// mbedTLS leaves the client's certificate out of the tickets of TLS 1.3, so we add it.
struct TicketIdentity {
  const mbedtls_ssl_context* ssl = nullptr;
  // The certificate in the tickets that the client has offered, as DER; empty if they have none.
  std::optional<std::string> offered;

  // That certificate, if the finished handshake resumed a TLS 1.3 session; otherwise empty.
  std::string_view resumed_certificate() const;
};

class TlsTickets {
 public:
  void set_up(mbedtls_ssl_config& config, port::Random& random);

  Wall now;  // tells the day
  // Of the connection whose handshake is running: mbedTLS does not pass it to the callbacks.
  TicketIdentity* identity = nullptr;

 private:
  static int write(void* self,
                   const mbedtls_ssl_session* session,
                   unsigned char* start,
                   const unsigned char* end,
                   size_t* length,
                   uint32_t* lifetime);
  static int parse(void* self, mbedtls_ssl_session* session, unsigned char* ticket, size_t length);

  struct Key {
    uint32_t day = 0;
    char bytes[32] = {};
  };
  const Key* key_of(uint32_t day);

  Key today_;
  Key yesterday_;
  port::Random* random_ = nullptr;
};

}  // namespace coracle::http
