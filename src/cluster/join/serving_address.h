// SPDX-License-Identifier: GPL-2.0-or-later
// The address in an agent's certificate, by which monitoring verifies its port 10250. It is the
// one that the agent's request came from, never one that the agent names.
#pragma once

#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/ip.h"
#include "config/cluster_networks.h"
#include "store/replication/membership.h"

namespace coracle::cluster {

struct ServerAddresses {
  const api::State& state;  // with the records of the servers
  const std::vector<store::Member>& members;
  std::string_view own_certificate_pem;
  const ClusterNetworks& networks;
};

// `source`, or nothing if an API server, a Pod or a Service may be verified by that address.
std::vector<Ip> serving_addresses(std::string_view source, const ServerAddresses& servers);

}  // namespace coracle::cluster
