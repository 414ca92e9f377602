// SPDX-License-Identifier: GPL-2.0-or-later
// The fixed addresses that a Pod takes on its second interfaces. The scheduler and the node both
// keep two Pods from holding one.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/ip.h"
#include "json/tree.h"

namespace coracle::api {

// Of a definition whose network is a different one on each node.
inline constexpr std::string_view kPerNodeNetworkAnnotation = "coracle.io/per-node";

struct StaticAddress {
  std::string link;  // the host's interface or bridge, or else the definition's name
  Ip address;
  bool is_per_node = false;

  bool collides_with(const StaticAddress& other) const {
    return address == other.address && link == other.link;
  }
};

// `selection` is an element of selected_networks(), and `plugins` the list of its definition.
std::vector<StaticAddress> static_addresses(json::Node selection, json::Node plugins);
// Of all networks that a Pod selects, as far as their definitions are valid. Of a missing one,
// only the addresses in the Pod's own selection are known.
std::vector<StaticAddress> static_addresses(const State& state, json::Node pod);
// "NAMESPACE/NAME" of the first such definition, or empty.
std::string missing_definition(const State& state, json::Node pod);

}  // namespace coracle::api
