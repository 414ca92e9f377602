// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle status -o json`.
#pragma once

#include "base/result.h"
#include "cli/remote/api_session.h"
#include "config/config.h"
#include "json/tree.h"
#include "port/linux/machine.h"

namespace coracle::cli {

// Prints {server, scheduledBackup, members, nodes, pods}. The first three are null if no daemon
// runs on this machine. Without quorum the last two are null, and the result is an error.
Result<int> print_status_json(port_linux::Machine& machine, const Config& config);

bool runs_agent(port_linux::Machine& machine, const Config& config);
// The report of the agent on this device, in the form that `-o json` prints.
Result<> add_local_agent(port_linux::Machine& machine, const Config& config, json::Node report);
// The problem that such a report names, as the command's error.
Result<> check_local_agent(json::Node report);

Result<> add_node_summaries(ApiSession& session, json::Node array);

}  // namespace coracle::cli
