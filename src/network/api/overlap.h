// SPDX-License-Identifier: GPL-2.0-or-later
// Where the host's own networks collide with a range of the cluster. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "port/host_network.h"

namespace coracle::node {

// The host's own addresses and its routers, without those of `bridge`. Routing one of them to the
// Pods would cut the host off.
std::vector<Ip> host_addresses(const port::NetworkState& state, std::string_view bridge);

struct Overlap {
  std::string text;            // "the network 10.42.0.0/24 of eth0"
  bool cuts_host_off = false;  // the range holds one of host_addresses()
};
std::optional<Overlap> find_overlap(const port::NetworkState& state,
                                    std::string_view bridge,
                                    const Cidr& range);

}  // namespace coracle::node
