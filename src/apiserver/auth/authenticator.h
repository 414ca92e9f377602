// SPDX-License-Identifier: GPL-2.0-or-later
// Who is asking: client certificate, then bearer token, then (for health and version only) nobody.
// Revocations (api/credential_records.h) are checked on every request.
#pragma once

#include <set>
#include <string>

#include "api/oidc/id_tokens.h"
#include "apiserver/auth/tokens.h"
#include "apiserver/request.h"
#include "base/result.h"
#include "budget/rate_limit.h"

namespace coracle::apiserver {

class Exchange;
class Pipeline;

class Authenticator {
 public:
  Authenticator(Tokens& tokens, const api::State& state, port::Clock& clock)
      : tokens_(tokens),
        state_(state),
        clock_(clock) {}
  void use_id_tokens(api::IdTokens& id_tokens) { id_tokens_ = &id_tokens; }

  // Sets request.user; 401 otherwise.
  Result<> authenticate(Request& request);
  Result<User> user_of(const http::Request& request);  // The same for a head alone.
  // Whether the credential of a request that was authenticated earlier still holds.
  bool is_still_valid(const http::Request& request);
  // A ServiceAccount's token or an ID token, as in Tokens::verify().
  Result<Tokens::Bearer> verify_token(std::string_view token,
                                      const std::vector<std::string>& audiences);
  // For a refused token. True: the request starts again when its issuer's keys have been
  // downloaded.
  bool await_keys(std::string_view token, Pipeline& pipeline, Exchange& exchange);
  static std::string_view token_of(const http::Request& request);
  // Applies Impersonate-* headers; the caller has checked that the user may.
  static bool wants_impersonation(const Request& request);
  static Result<> impersonate(Request& request);
  static std::string extra_key(std::string_view encoded);  // of a header Impersonate-Extra-KEY

 private:
  Result<> check_certificate(const http::PeerIdentity& peer);
  Result<User> bearer_of_token(std::string_view token, std::string_view address);
  bool is_id_token(std::string_view token) const;
  bool has_checked_signature(std::string_view token) const;

  Tokens& tokens_;
  api::IdTokens* id_tokens_ = nullptr;
  const api::State& state_;
  port::Clock& clock_;
  // Certificates that no record spoke against at this version of the state.
  std::set<std::string> accepted_;
  uint64_t accepted_at_ = 0;
  // Checking a signature takes milliseconds, which an address may waste only so often.
  budget::RateLimit forged_tokens_{{50, seconds(10)}};
};

bool is_public_path(std::string_view path);  // /livez, /readyz, /healthz (and below), /version

}  // namespace coracle::apiserver
