// SPDX-License-Identifier: GPL-2.0-or-later
// Whom a join token lets in. Refuses guessing: an address may send a few wrong tokens a minute.
// No address is refused for what others have sent.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/client.h"
#include "budget/rate_limit.h"
#include "cluster/tokens/bootstrap_token.h"
#include "http/message.h"
#include "port/clock.h"

namespace coracle::cluster {

inline constexpr std::string_view kMakeToken = "create one with `coracle token create` on a server";
Error unknown_token();

class TokenGate {
 public:
  TokenGate(api::Client& client, port::Clock& clock) : client_(client), clock_(clock) {}

  BootstrapToken find(std::string_view id) const;  // without a secret: there is none
  // The token that the request bears, if it admits a device of this role now. A `device` that was
  // counted, and has lost power before it heard the answer, finds no uses to count.
  Result<BootstrapToken> check(const http::Request& request,
                               std::string_view role,
                               std::string_view device);
  // The write that changes how often the token may still be used, by -1 for the device or back.
  // Nullopt: there is no such token any more, or any number of devices may use it.
  std::optional<api::Call> counting(std::string_view id,
                                    std::string_view device,
                                    int64_t uses) const;
  Result<> check_patience(std::string_view address);
  void count_failure(std::string_view address);

 private:
  api::ObjectRef secret_of(std::string_view id) const;

  api::Client& client_;
  port::Clock& clock_;
  budget::RateLimit failures_{{10, minutes(1)}};
};

}  // namespace coracle::cluster
