// SPDX-License-Identifier: GPL-2.0-or-later
// The part of `coracle status` that is about this device: why its daemon does not answer, and what
// is wrong with a Node.
#pragma once

#include <string>

#include "base/result.h"
#include "config/config.h"
#include "json/tree.h"
#include "port/linux/machine.h"

namespace coracle::cli {

struct AbsentDaemon {
  std::string state;  // failed, waiting, starting or stopped
  std::string cause;  // with the command that helps
  bool is_explained() const { return state == "failed" || state == "waiting"; }
  // The command's outcome, given that of asking the API with the kubeconfig, which may be another
  // device's.
  Result<> explain(const Config& config, const Result<>& asked) const;
};

// For a daemon that does not listen on its control socket.
AbsentDaemon find_why_absent(port_linux::Machine& machine, const Config& config);

// Whether the kubeconfig exists and is not the one that this agent joins with.
bool has_admin_kubeconfig(port::Disk& disk, const Config& config);

// For commands that need the files of a server.
Result<> refuse_on_agent(port::Disk& disk, const Config& config);

// What a daemon that runs wants its operator to know. May be empty.
std::string daemon_warning(port_linux::Machine& machine, const Config& config);
// That warning as an error, if it is of a server whose disk has failed.
Result<> check_store_is_writable(port::Disk& disk, const Config& config);

// One line for each condition of a Node that is not as it should be.
std::string node_problems(json::Node node);

}  // namespace coracle::cli
