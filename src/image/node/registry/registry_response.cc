// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/registry/registry_response.h"

#include <algorithm>

#include "base/bytes.h"
#include "http/syntax.h"
#include "image/api/go_json.h"
#include "json/tree.h"

namespace coracle::node {
namespace {

constexpr size_t kDetailBytesMax = 300;
constexpr int64_t kRetryAfterSecondsMax = 3600;
constexpr int64_t kTokenSecondsDefault = 60;  // as the token specification says
constexpr int64_t kTokenSecondsMax = 86'400;

Code code_of(int status) {
  if (status == 401) return Code::kUnauthorized;
  if (status == 403) return Code::kForbidden;
  if (status == 404) return Code::kNotFound;
  if (status == 416) return Code::kCorrupt;  // the blob is shorter than its manifest says
  if (status == 429) return Code::kTooManyRequests;
  if (status >= 500 || status == 407 || status == 408) return Code::kUnavailable;
  return Code::kBadRequest;
}

// The text ends up in Events and on terminals, so only printable ASCII is kept.
std::string error_detail(std::string_view body) {
  json::Tree tree;
  const Result<json::Node> root = tree.parse(body);
  std::string_view text = trim(body).starts_with('<') ? "" : body;  // no HTML or XML
  if (root) {
    const json::Node first = (*root)["errors"].first();
    text = first["message"].string(first["code"].string((*root)["details"].string()));
  }
  std::string detail(trim(text).substr(0, kDetailBytesMax));
  std::ranges::replace_if(
      detail,
      [](char c) { return static_cast<uint8_t>(c) < 0x20 || static_cast<uint8_t>(c) > 0x7e; }, ' ');
  return detail;
}

}  // namespace

std::optional<AuthChallenge> preferred_challenge(const http::ResponseHead& head) {
  std::optional<AuthChallenge> basic;
  for (const http::Header& header : head.headers) {
    if (header.name != "www-authenticate") continue;
    for (AuthChallenge& challenge : parse_challenges(header.value)) {
      if (challenge.scheme == "bearer") return std::move(challenge);
      if (challenge.scheme == "basic") basic = std::move(challenge);
    }
  }
  return basic;
}

std::optional<Duration> retry_after(const http::ResponseHead& head, Wall now) {
  const std::string_view value = head.header("retry-after");
  std::optional<int64_t> wait = parse_signed(value);
  if (const std::optional<Wall> until = http::parse_http_date(value))
    wait = until->seconds() - http::parse_http_date(head.header("date")).value_or(now).seconds();
  if (!wait) return std::nullopt;
  return seconds(std::clamp<int64_t>(*wait, 1, kRetryAfterSecondsMax));
}

Error response_error(const http::ResponseHead& head, std::string_view body, Wall now) {
  const std::string detail = error_detail(body);
  Error error = fail(code_of(head.status),
                     join({std::to_string(head.status), " ", http::status_phrase(head.status),
                           detail.empty() ? "" : ": ", detail}));
  if (const std::optional<Duration> wait = retry_after(head, now)) {
    error.retry_after_s = static_cast<uint32_t>(wait->seconds());
    error.message += join({" (retry after ", human_duration(*wait), ")"});
  }
  return error;
}

Result<BearerToken> parse_token_response(std::string_view body) {
  json::Tree tree;
  const Result<json::Node> root = tree.parse(body);
  std::string_view text = root ? go_field(*root, "access_token").string() : "";
  if (root && text.empty()) text = go_field(*root, "token").string();
  if (text.empty() || !http::is_field_value(text))
    return fail(Code::kUnavailable, "the response contains no token");
  const int64_t lifetime = std::min(go_field(*root, "expires_in").integer(), kTokenSecondsMax);
  return BearerToken{std::string(text), seconds(lifetime > 0 ? lifetime : kTokenSecondsDefault)};
}

}  // namespace coracle::node
