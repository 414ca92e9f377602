// SPDX-License-Identifier: GPL-2.0-or-later
// The servers as the EndpointSlice default/kubernetes lists them. Its endpoints are always their
// own addresses; a node that cannot reach those uses the port forwards of its annotation. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "json/tree.h"

namespace coracle::api {

// "OWN_ADDRESS=ADDRESS:PORT" for each server that advertises an address, separated by commas.
inline constexpr std::string_view kForwardedServersAnnotation = "coracle.io/forwarded-servers";

struct ServerAddress {
  std::string own;             // "address:port"
  std::string forwarded = {};  // likewise; may be empty, or the same for several servers
  bool is_ready = false;
  friend bool operator==(const ServerAddress&, const ServerAddress&) = default;
};

// Sorted, and at most 16. Malformed entries are left out.
std::vector<ServerAddress> server_addresses(json::Node slice);

// Where the Service kubernetes leads on a node that reaches a server only at `in_use`: to the
// forwards of all ready servers if that is an advertised one, and otherwise to `in_use` alone.
std::vector<std::string> forwarded_backends(const std::vector<ServerAddress>& servers,
                                            std::string_view in_use);

}  // namespace coracle::api
