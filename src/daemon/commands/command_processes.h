// SPDX-License-Identifier: GPL-2.0-or-later
// Runs each remote command as a child process. Its memory, its crash and a disk that hangs it
// therefore leave the daemon alone.
#pragma once

#include <list>
#include <memory>

#include "config/config.h"
#include "port/linux/machine.h"
#include "streams/command_runner.h"

namespace coracle::daemon {

// It outlives its sessions.
class CommandProcesses final : public streams::CommandRunner {
 public:
  CommandProcesses(port_linux::Machine& machine, const Config& config);
  ~CommandProcesses();

  Result<std::unique_ptr<streams::Session>> open(const http::Request& request,
                                                 std::string_view node_name,
                                                 http::Response& response,
                                                 streams::SessionOwner& owner) override;

 private:
  class Child;

  port_linux::Machine& machine_;
  const Config& config_;
  std::list<Child> children_;  // until they exit, which may be long after their clients have left
};

}  // namespace coracle::daemon
