// SPDX-License-Identifier: GPL-2.0-or-later
// Absolute http and https URLs (RFC 3986), as clients need them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace coracle::http {

struct Url {
  bool tls = true;
  std::string user_info;  // percent-decoded "user:password", or empty
  std::string host;       // lower case; an IPv6 address has no brackets
  uint16_t port = 443;
  std::string target = "/";  // path and query, byte for byte as written: they may be signed

  std::string authority() const;  // as in a Host header: without the scheme's default port
  std::string origin() const;     // "https://example.com:5000"
  // For messages: without the user and the query, which may hold secrets.
  std::string redacted() const;
};

Result<Url> parse_url(std::string_view text);
// Percent-encodes what must not be in a path and query, such as spaces, and drops the fragment.
std::string escape_target(std::string_view text);
// Resolves the value of a Location header, which need not be escaped.
Result<Url> resolve_url(const Url& base, std::string_view reference);

}  // namespace coracle::http
