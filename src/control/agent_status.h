// SPDX-License-Identifier: GPL-2.0-or-later
// An agent's answer to `coracle status`, from what it knows without asking a server.
#pragma once

#include <string>
#include <string_view>

#include "api/client.h"

namespace coracle::control {

inline constexpr std::string_view kAgentStatusCommand = "agent-status";

struct AgentFacts {
  std::string node_name;
  std::string server;  // that it is connected to, or has tried last
  bool is_connected = false;
  bool is_refused = false;  // its certificate or instance is not accepted
  std::string problem;      // why the server is of no use; empty if it is
  std::string data_dir;
  bool has_foreign_server = false;
  bool is_copy = false;         // Another device has its identity; `problem` has the remedy.
  bool has_unknown_ca = false;  // the server's certificate
};

// JSON: {"agent": {name, server, connected, problem, remedy}, "node": Node, "pods": [Pod]}. The
// objects have only the members that the status shows.
std::string agent_status(const AgentFacts& facts, const api::State& state);

}  // namespace coracle::control
