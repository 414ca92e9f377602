// SPDX-License-Identifier: GPL-2.0-or-later
// Tunnels to the other servers, through which this one reaches the agents that are connected
// there. Each is opened on demand and closed when it is idle.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "cluster/identity.h"
#include "nodeapi/tunnel/tunnel_client.h"
#include "port/random.h"

namespace coracle::nodeapi {

class ServerRelays final : port::Alarm {
 public:
  // `identity` is borrowed and may change.
  ServerRelays(port::Clock& clock,
               port::Network& network,
               port::Random& random,
               const cluster::Identity& identity);
  ~ServerRelays();
  ServerRelays(const ServerRelays&) = delete;
  ServerRelays& operator=(const ServerRelays&) = delete;

  // `server` is an API address such as "192.0.2.1:6443".
  Result<std::unique_ptr<port::Stream>> dial(const std::string& server,
                                             const streams::TunnelTarget& target,
                                             port::StreamEvents& events);
  bool has_failed(const std::string& server) const;  // the last connection to it

 private:
  class Connection;
  void on_alarm(port::Timer& timer) override;

  port::Clock& clock_;
  port::Network& network_;
  port::Random& random_;
  const cluster::Identity& identity_;
  std::unique_ptr<port::Timer> timer_;
  std::map<std::string, std::unique_ptr<Connection>> connections_;
};

}  // namespace coracle::nodeapi
