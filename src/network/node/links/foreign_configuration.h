// SPDX-License-Identifier: GPL-2.0-or-later
// Finds addresses and routes that another program has put on the bridge, the tunnel or a Pod's
// link. They are reported and not removed, because a network manager would add them again.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "port/host_network.h"

namespace coracle::node {

// Describes the first one. Empty: there is none. `own_ranges` are those of Pods and Services.
std::string find_foreign_configuration(const port::NetworkState& state,
                                       std::string_view bridge,
                                       const std::vector<Cidr>& own_ranges);

// Describes a route on another link, or an address of the bridge other than `gateway`, that takes
// a part of the node's Pod range away from its Pods. Empty: there is none.
std::string find_pod_range_conflict(const port::NetworkState& state,
                                    std::string_view bridge,
                                    const Cidr& gateway);

inline constexpr std::string_view kForeignConfigurationRemedy =
    "make the host's network manager ignore Coracle's interfaces (dhcpcd: denyinterfaces; ConnMan: "
    "NetworkInterfaceBlacklist)";

}  // namespace coracle::node
