// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "base/ip.h"
#include "json/tree.h"

namespace coracle {

// What all devices of a cluster agree on, in the words of the options.
struct ClusterNetworks {
  std::string cluster_cidr;
  std::string service_cidr;
  std::string cluster_dns;
  std::string cluster_domain;
};

inline bool is_ip6_only(const ClusterNetworks& networks) {
  return parse_networks(networks.cluster_cidr).value_or(Networks()).is_ip6_only();
}

// As the answer to joining says it, and files that keep it.
inline void put_networks(json::Node to, const ClusterNetworks& networks) {
  to.set("clusterCidr", std::string_view(networks.cluster_cidr));
  to.set("serviceCidr", std::string_view(networks.service_cidr));
  to.set("clusterDns", std::string_view(networks.cluster_dns));
  to.set("clusterDomain", std::string_view(networks.cluster_domain));
}

}  // namespace coracle
