// SPDX-License-Identifier: GPL-2.0-or-later
// Offers the servers a way to this agent through its own connection, and decides what they may
// reach by it: the kubelet port and this node's Pods, but nothing else of the site.
#pragma once

#include <memory>
#include <string>

#include "api/client.h"
#include "base/backoff.h"
#include "http/server.h"
#include "nodeapi/tunnel/tunnel_client.h"

namespace coracle::nodeapi {

// A Pod's status is no proof of its address, so the address must be in the node's Pod range. At
// the node's own address only the declared TCP ports of its hostNetwork Pods are allowed.
bool is_pod_endpoint(const api::State& state, std::string_view node, const port::Endpoint& to);

class AgentTunnel final : streams::TunnelDialer, port::Alarm {
 public:
  struct Context {
    const api::State& state;
    port::Clock& clock;
    port::Network& network;
  };

  AgentTunnel(const Context& context, std::string node_name);
  AgentTunnel(const AgentTunnel&) = delete;
  AgentTunnel& operator=(const AgentTunnel&) = delete;

  // Hands the server its connections in process: behind a loopback socket, the end of a stream
  // could be lost in a reset while it still waits for a slow uplink.
  Result<> serve_kubelet_by(http::Server& server);
  void use_channel(http::Channel* channel);  // null: the connection is down

 private:
  Result<std::unique_ptr<port::Stream>> dial(const streams::TunnelTarget& target,
                                             port::StreamEvents& events) override;
  port::Acceptor* acceptor_for(const streams::TunnelTarget& target) override;
  void on_tunnel_closed();
  void on_alarm(port::Timer& timer) override;

  const Context context_;
  const std::string node_name_;
  port::Acceptor* kubelet_ = nullptr;
  std::unique_ptr<port::Timer> timer_;
  http::Channel* channel_ = nullptr;
  Mono opened_at_;
  Backoff backoff_{milliseconds(250), seconds(30)};
  std::unique_ptr<TunnelClient> client_;
};

}  // namespace coracle::nodeapi
