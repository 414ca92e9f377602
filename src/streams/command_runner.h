// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the commands of api/commands/remote_commands.h on this device.
#pragma once

#include <algorithm>
#include <memory>
#include <string_view>

#include "api/certificate_signers.h"
#include "streams/session.h"

namespace coracle::streams {

// As opposed to one that a server forwards for a client. The proxies of every release add this
// header, and a client cannot remove it.
inline bool is_servers_own_request(const http::Request& request) {
  return request.peer.verified && request.peer.common_name == api::kServersAsClient &&
         std::ranges::count(request.headers, "x-forwarded-for", &http::Header::name) == 0;
}

class CommandRunner {
 public:
  // The caller has authorized `request`. After an error nothing has been sent.
  virtual Result<std::unique_ptr<Session>> open(const http::Request& request,
                                                std::string_view node_name,
                                                http::Response& response,
                                                SessionOwner& owner) = 0;

 protected:
  ~CommandRunner() = default;
};

}  // namespace coracle::streams
