// SPDX-License-Identifier: GPL-2.0-or-later
// Chooses how a server reaches a node's kubelet port or one of its Pods: directly, through a tunnel
// that ends here, or through another server. No server records who holds a tunnel; all are asked.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "api/client.h"
#include "nodeapi/tunnel/server_relays.h"
#include "store/replication/membership.h"

namespace coracle::nodeapi {

class NodeDialer final {
 public:
  struct Context {
    const api::State& state;
    const store::Membership& membership;
    streams::TunnelDialer& tunnels;  // that end at this server
    port::Clock& clock;
    port::Network& network;
    port::Random& random;
    const cluster::Identity& identity;
  };

  explicit NodeDialer(const Context& context);
  ~NodeDialer();
  NodeDialer(const NodeDialer&) = delete;
  NodeDialer& operator=(const NodeDialer&) = delete;

  // Only its connect() differs from the server's own network. It lives as long as this.
  port::Network& network_to(const std::string& node);

 private:
  class NodeNetwork;
  class Paths;
  struct Failure {
    Mono until;
    std::string why;
  };
  std::unique_ptr<port::Stream> connect(const std::string& node,
                                        const port::Endpoint& to,
                                        port::StreamEvents& events);

  const Context context_;
  ServerRelays relays_;
  std::map<std::string, std::unique_ptr<NodeNetwork>> networks_;
  std::map<std::string, Failure> timeouts_;  // recent ones, by node and endpoint
};

}  // namespace coracle::nodeapi
