// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/oidc/web_token.h"

#include <algorithm>

#include "base/bytes.h"
#include "pki/der.h"

namespace coracle::api {

namespace {

constexpr size_t kWebKeysMax = 32;
constexpr size_t kWebKeyBytesMax = 2048;
constexpr size_t kWebKeysTriedMax = 4;  // Each costs the event loop milliseconds.

// Some providers pad the numbers of their keys.
std::string web_key_number(json::Node number) {
  const std::string_view text = number.string();
  return from_base64url(text.substr(0, text.find('='))).value_or("");
}

Result<pki::PublicKey> public_key_of(json::Node key) {
  if (key["kty"].string() == "RSA")
    return pki::rsa_public_key(web_key_number(key["n"]), web_key_number(key["e"]));
  return pki::ec_public_key(key["crv"].string(), web_key_number(key["x"]),
                            web_key_number(key["y"]));
}

json::Node parse_token_part(json::Tree& tree, std::string_view part) {
  json::ParseNotes notes;
  const Result<json::Node> root = tree.parse(from_base64url(part).value_or(""), &notes);
  return root && root->is_object() && notes.duplicates.empty() ? *root : json::Node();
}

}  // namespace

std::vector<WebKey> take_web_keys(json::Node list) {
  std::vector<WebKey> keys;
  for (const json::Node each : list) {
    const bool signs = each["use"].string("sig") == "sig";
    for (const json::Node member : each) {
      if (!has_word("kty kid alg n e crv x y", ' ', member.key())) each.remove_child(member);
    }
    Result<pki::PublicKey> key = public_key_of(each);
    if (key && signs && keys.size() < kWebKeysMax && json::write(each).size() <= kWebKeyBytesMax)
      keys.push_back(
          {std::string(each["kid"].string()), std::string(each["alg"].string()), std::move(*key)});
    else
      list.remove_child(each);
  }
  return keys;
}

WebToken::WebToken(std::string_view token) {
  if (token.size() > kWebTokenBytesMax || std::ranges::count(token, '.') != 2) return;
  const std::vector<std::string_view> parts = split(token, '.');
  header_ = parse_token_part(header_tree_, parts[0]);
  claims_ = parse_token_part(claims_tree_, parts[1]);
  signed_text_ = token.substr(0, token.rfind('.'));
  signature_ = parts[2];
}

// Upstream makes the same exception, because Google may leave out the scheme.
std::string_view WebToken::issuer() const {
  const std::string_view stated = claims_["iss"].string();
  return stated == "accounts.google.com" ? "https://accounts.google.com" : stated;
}

// Keys and URLs in the header are never used.
bool WebToken::is_signed_by(const std::vector<WebKey>& keys) const {
  const std::string_view name = algorithm();
  if (!claims_ || header_["crit"] || name.size() != 5 || !has_word(kWebTokenAlgorithms, ',', name))
    return false;
  const pki::SignatureScheme scheme{static_cast<size_t>(parse_unsigned(name.substr(2)).value_or(0)),
                                    name[0] == 'P'};
  const bool is_rsa = name[0] != 'E';
  const size_t curve_bits = scheme.sha_bits == 512 ? 521 : scheme.sha_bits;
  std::string signature = from_base64url(signature_).value_or("");
  if (!is_rsa) {
    const std::string_view pair = signature;
    const size_t half = (curve_bits + 7) / 8;
    if (pair.size() != 2 * half) return false;
    signature = pki::der::sequence(
        {pki::der::integer(pair.substr(0, half)), pki::der::integer(pair.substr(half))});
  }
  const std::string_view id = header_["kid"].string();
  size_t tried = 0;
  for (const WebKey& each : keys) {
    if ((!id.empty() && each.id != id) || (!each.algorithm.empty() && each.algorithm != name) ||
        each.key.is_rsa != is_rsa || (!is_rsa && each.key.bits != curve_bits))
      continue;
    if (++tried > kWebKeysTriedMax) return false;
    if (pki::verify_signature(each.key, scheme, signed_text_, signature)) return true;
  }
  return false;
}

}  // namespace coracle::api
