// SPDX-License-Identifier: GPL-2.0-or-later
// Nothing that a registry says can put a space or a line break into the next request.
#include "image/node/registry/auth_challenge.h"

#include "http/syntax.h"
#include "image/node/registry/registry_response.h"

namespace coracle::node {
namespace {

void check(const Result<http::Url>& url) {
  if (!url) return;
  ASSERT(url->target.starts_with('/'));
  ASSERT((url->origin() + url->target).find_first_of(" \r\n") == std::string::npos);
  ASSERT(http::parse_url(url->origin() + url->target)->origin() == url->origin());
}

void run(const std::string& text) {
  for (const AuthChallenge& challenge : parse_challenges(text)) {
    ASSERT(http::is_token(challenge.scheme));
    check(http::parse_url(challenge.parameter("realm")));
  }
  check(http::resolve_url(*http::parse_url("https://a.example/v2/b?c"), text));
  if (const auto token = parse_token_response(text)) ASSERT(http::is_field_value(token->text));
  ASSERT(http::is_field_value(response_error({429, {{"retry-after", text}}}, text, {}).message));
}

}  // namespace
}  // namespace coracle::node

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  coracle::node::run({reinterpret_cast<const char*>(bytes), size});
  return 0;
}
