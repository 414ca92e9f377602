// SPDX-License-Identifier: GPL-2.0-or-later
// Sessions with pods of other nodes: the client's request goes on to the agent there, and once that
// has left HTTP, bytes go both ways as they are.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "http/tls/tls.h"
#include "pki/certificate.h"
#include "port/net.h"
#include "streams/session.h"

namespace coracle::streams {

struct Agent {
  port::Endpoint endpoint;
  std::shared_ptr<const http::TlsClientContext> tls;  // null: plain HTTP, to a Pod
  std::string node = {};                              // where the endpoint is, if that is known
};

class Agents {
 public:
  // Of the node; nullopt: it is this one. 503 if it cannot be reached.
  virtual Result<std::optional<Agent>> agent_of(const std::string& node) = 0;
  // Likewise, but this node's own agent is one like the others.
  virtual Result<Agent> agent_at(const std::string& node) = 0;
  virtual port::Network& network() = 0;
  // For connections to the kubelet port or the Pods of a node, which may be behind NAT.
  virtual port::Network& network_to(const std::string& /*node*/) { return network(); }
  virtual const pki::KeyAndCertificate& identity() = 0;  // what others know us by

 protected:
  ~Agents() = default;
};

inline constexpr std::string_view kNodeOfPod = "the node of this pod";

struct RelayPlace {
  port::Clock& clock;
  port::Network& network;
  const http::Request& request;
  http::Response& response;
  SessionOwner& owner;
  const std::vector<http::Header>* headers = nullptr;  // instead of what exec and its kin need
  std::string_view peer_name = kNodeOfPod;             // in errors
};

// `target`: path and query at the agent. What goes wrong comes by on_session_failed() until the
// agent has agreed.
std::unique_ptr<Session> open_relay(const RelayPlace& place,
                                    const Agent& agent,
                                    const std::string& target);

}  // namespace coracle::streams
