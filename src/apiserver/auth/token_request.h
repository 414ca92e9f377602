// SPDX-License-Identifier: GPL-2.0-or-later
// POST serviceaccounts/x/token: a TokenRequest answered with a token; tokens in Secrets.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

Result<> decode_token_request(Parts& parts, Request& request);
Result<> check_token_request(Parts& parts, Request& request);
Result<Next> answer_token_request(Parts& parts, Exchange& exchange);
// Secrets of type kubernetes.io/service-account-token hold one that does not run out.
Result<> admit_account_secret(Parts& parts, Request& request);

}  // namespace coracle::apiserver
