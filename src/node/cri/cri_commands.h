// SPDX-License-Identifier: GPL-2.0-or-later
// Commands in the containers of a CRI runtime, and attach.
#pragma once

#include <string>
#include <vector>

#include "node/cri/cri_client.h"
#include "port/sandbox.h"

namespace coracle::node {

struct CriCommand {
  std::string runtime_id;          // of the container
  std::vector<std::string> words;  // empty: attach
  bool input = false;
  bool terminal = false;
};

// Without input or a terminal. The output arrives when the command has ended.
std::unique_ptr<port::Command> cri_exec_sync(CriClient& client,
                                             const CriCommand& command,
                                             Duration timeout,
                                             port::CommandEvents& events);

// Through the runtime's streaming server.
std::unique_ptr<port::Command> cri_stream(CriClient& client,
                                          const CriPorts& ports,
                                          const CriCommand& command,
                                          port::CommandEvents& events);

}  // namespace coracle::node
