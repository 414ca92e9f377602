// SPDX-License-Identifier: GPL-2.0-or-later
// The one table of the ports on which the daemon listens. A Service or a host port that took one of
// them would cut the cluster apart, because address translation comes before any socket.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/client.h"
#include "api/ports.h"

namespace coracle::api {

// The ports that options choose. 0 means that it is turned off.
struct ListenerPorts {
  bool is_server = true;
  int64_t api = kApiPort;
  int64_t vxlan = 8472;
  int64_t proxy_health = 10256;
};

// Names the port and its listener, as in "UDP port 8472, which Coracle uses for VXLAN". Empty if
// the port is free. Each node publishes the port of its WireGuard while that is on.
std::string reserved_port(const ListenerPorts& ports,
                          const State& state,
                          std::string_view protocol,
                          int64_t port);

}  // namespace coracle::api
