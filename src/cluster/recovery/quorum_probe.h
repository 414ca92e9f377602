// SPDX-License-Identifier: GPL-2.0-or-later
// Finds out whether servers still work, before a reset or a restore replaces their cluster.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/host.h"
#include "cluster/identity.h"
#include "port/net.h"

namespace coracle::cluster {

// Asks all servers at once for a read that needs a quorum. Returns the address of one that serves
// it, or nothing if none does within a few seconds.
Result<std::string> find_server_with_quorum(Host host,
                                            const std::vector<port::Endpoint>& servers,
                                            const Identity& identity);

}  // namespace coracle::cluster
