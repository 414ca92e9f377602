// SPDX-License-Identifier: GPL-2.0-or-later
// Critical extensions that Go accepts in a server's chain, and that mbedTLS refuses to parse: name
// constraints, which the caller must enforce (name_constraints.h), and those about certificate
// policies. Coracle asks for no policy, and does not evaluate them.
#pragma once

#include <string_view>

#include <mbedtls/x509_crt.h>

namespace coracle::http {

int parse_tolerantly(std::string_view der, mbedtls_x509_crt& chain);

// While it exists, a handshake on this thread parses the peer's chain like that.
class TolerantHandshake {
 public:
  explicit TolerantHandshake(bool is_client);
  ~TolerantHandshake();
  TolerantHandshake(const TolerantHandshake&) = delete;
  TolerantHandshake& operator=(const TolerantHandshake&) = delete;
};

}  // namespace coracle::http
