// SPDX-License-Identifier: GPL-2.0-or-later
// JSON Web Tokens of other issuers, and their keys (RFC 7515, 7517, 7518 and 7519).
#pragma once

#include <string>
#include <vector>

#include "json/tree.h"
#include "pki/public_key.h"

namespace coracle::api {

inline constexpr std::string_view kWebTokenAlgorithms =
    "RS256,RS384,RS512,ES256,ES384,ES512,PS256,PS384,PS512";

inline constexpr size_t kWebTokenBytesMax = 128 * 1024;

struct WebKey {
  std::string id;         // may be empty
  std::string algorithm;  // likewise
  pki::PublicKey key;

  friend bool operator==(const WebKey&, const WebKey&) = default;
};

// The first 32 usable signing keys of a JWK Set's list. The others are removed from `list`, and so
// are the members that verification does not need.
std::vector<WebKey> take_web_keys(json::Node list);

// It borrows the token. One that is malformed has no claims and is signed by no key.
class WebToken {
 public:
  explicit WebToken(std::string_view token);

  json::Node claims() const { return claims_; }  // not verified
  std::string_view issuer() const;
  std::string_view algorithm() const { return header_["alg"].string(); }
  bool is_signed_by(const std::vector<WebKey>& keys) const;

 private:
  json::Tree header_tree_;
  json::Tree claims_tree_;
  json::Node header_;
  json::Node claims_;
  std::string_view signed_text_;
  std::string_view signature_;
};

}  // namespace coracle::api
