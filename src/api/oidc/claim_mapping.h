// SPDX-License-Identifier: GPL-2.0-or-later
// From the claims of a correctly signed ID token to a user, by upstream's rules. Errors are 401.
#pragma once

#include "api/oidc/authentication_config.h"
#include "api/oidc/id_tokens.h"
#include "base/time.h"

namespace coracle::api {

Result<> check_token_lifetime(json::Node claims, Wall now);

// Checks the audience and the validation rules of `authenticator`, which is one of `config`.
Result<OidcUser> map_claims(const AuthenticationConfig& config,
                            json::Node authenticator,
                            json::Node claims);

}  // namespace coracle::api
