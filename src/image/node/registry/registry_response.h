// SPDX-License-Identifier: GPL-2.0-or-later
// What the responses of registries and token services say.
#pragma once

#include <optional>
#include <string>

#include "http/blocking_client.h"
#include "image/node/registry/auth_challenge.h"

namespace coracle::node {

// The Bearer challenge if there is one, otherwise the Basic one.
std::optional<AuthChallenge> preferred_challenge(const http::ResponseHead& head);

// Retry-After in seconds or as a date. A date is compared with the Date header, because this
// node's clock may be wrong.
std::optional<Duration> retry_after(const http::ResponseHead& head, Wall now);

// "404 Not Found: manifest unknown", with the code that fits the status.
Error response_error(const http::ResponseHead& head, std::string_view body, Wall now);

struct BearerToken {
  std::string text;
  Duration lifetime;
};
Result<BearerToken> parse_token_response(std::string_view body);

}  // namespace coracle::node
