// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the commands of api/commands/remote_commands.h on this device.
#pragma once

#include <memory>
#include <string_view>

#include "streams/session.h"

namespace coracle::streams {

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
