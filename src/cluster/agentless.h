// SPDX-License-Identifier: GPL-2.0-or-later
// Servers that run with disable-agent: they vote and serve the API, but have no Node and cannot
// reach Pods. Each says so in its record in the store (server_records.h).
#pragma once

#include <string>
#include <string_view>

#include "api/client.h"
#include "api/writer.h"
#include "port/clock.h"

namespace coracle::cluster {

inline constexpr std::string_view kAgentlessKey = "agentless";  // in a server's record

bool is_agentless(const api::State& state, std::string_view server);

// Keeps the Node of a server in step with disable-agent. Joining creates an empty Node, which a
// server without an agent removes. A server that has an agent and no Node creates one.
class ServerNode final {
 public:
  ServerNode(api::Client& client, port::Clock& clock, std::string name, bool has_agent);
  ServerNode(const ServerNode&) = delete;
  ServerNode& operator=(const ServerNode&) = delete;

 private:
  void on_change(const api::Change& change);
  void reconcile();
  void remove_if_empty(const api::Object& node);

  api::Client& client_;
  port::Clock& clock_;
  const std::string name_;
  const bool has_agent_;
  bool warned_ = false;
  api::Writer writer_{client_, clock_, {{seconds(2), seconds(2)}}, {this, &ServerNode::reconcile}};
  Handle subscription_;
};

}  // namespace coracle::cluster
