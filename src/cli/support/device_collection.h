// SPDX-License-Identifier: GPL-2.0-or-later
// The output of remote commands in a support bundle.
#pragma once

#include <set>
#include <string>

#include "cli/remote/api_session.h"
#include "cli/support/bundle.h"

namespace coracle::cli {

// Asks one server about the cluster, and then several devices at a time: `nodes` and the servers,
// or `only_node` if that is not empty.
void collect_from_devices(port_linux::Machine& machine,
                          ApiSession& session,
                          std::set<std::string> nodes,
                          const std::string& only_node,
                          Bundle& bundle);

}  // namespace coracle::cli
