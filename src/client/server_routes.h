// SPDX-License-Identifier: GPL-2.0-or-later
// Whether an agent reaches its servers at their own addresses or through port forwards. The
// addresses alone do not tell, since several sites may use the same ones. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/network/server_addresses.h"
#include "port/net.h"

namespace coracle::client {

struct DialOrder {
  std::vector<port::Endpoint> servers;
  size_t preferred = 0;  // The others follow them, for a device that has moved to the other side.
};

class ServerRoutes {
 public:
  void on_servers(std::vector<api::ServerAddress> servers);
  void on_connected(const port::Endpoint& server);
  // An own address to try once, because the connection may have taken a detour: the api-vip, or a
  // router with hairpin NAT.
  std::optional<port::Endpoint> next_probe();
  void on_probe_succeeded() { in_use_.clear(); }

  std::string_view forwarded() const;  // as api::Client::forwarded_server()
  DialOrder dial_order() const;

 private:
  std::vector<api::ServerAddress> servers_;
  std::string in_use_;  // of the latest connection
  size_t probed_ = 0;   // of servers_
};

}  // namespace coracle::client
