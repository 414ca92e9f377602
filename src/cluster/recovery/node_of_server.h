// SPDX-License-Identifier: GPL-2.0-or-later
// The identity with which a server whose store is out of use acts as a plain node towards the other
// servers. It holds the CA's key, so it issues the certificate itself. Nothing is stored.
#pragma once

#include <string>
#include <vector>

#include "cluster/agent_identity.h"
#include "cluster/host.h"
#include "cluster/key_set.h"
#include "config/config.h"

namespace coracle::cluster {

// `config` has the node's name and the cluster's networks.
Result<AgentIdentity> make_node_identity(Host host,
                                         const Config& config,
                                         const SharedKeys& keys,
                                         std::vector<port::Endpoint> servers);

// The same from the data directory. kNotFound: it knows of no other server.
Result<AgentIdentity> load_node_identity(Host host, Config config);

}  // namespace coracle::cluster
