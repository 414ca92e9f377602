// SPDX-License-Identifier: GPL-2.0-or-later
// What an agent's watch leaves out: objects that the agent already has, most of other nodes' Nodes,
// and changes that it would not see. The protocol is in api/network/agent_link.h.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "apiserver/format.h"
#include "apiserver/rest/connected_agents.h"

namespace coracle::apiserver {

class AgentWatch {
 public:
  // Null for the watch of any other client.
  static Result<std::unique_ptr<AgentWatch>> read(const Request& request,
                                                  Format format,
                                                  ConnectedAgents& agents);
  ~AgentWatch();

  const std::string& node() const { return node_; }
  size_t held_bytes() const { return known_.size() * sizeof known_[0]; }  // until take_unchanged()
  uint64_t since() const { return since_; }                               // api::kSinceHeader, or 0
  Duration bookmark_interval() const { return bookmark_interval_; }       // 0: no bookmarks
  // Whether the agent gets only view() of the object with this name.
  bool is_reduced(std::string_view name) const;
  std::string view(std::string_view text) const;  // the same for all agents' watches of a kind
  // Notes a stored object as unchanged if the agent has it as it would be sent.
  bool is_known(std::string_view name, std::string_view text, uint64_t version);
  bool is_known(uint64_t digest);
  std::string take_unchanged();  // the value of api::kUnchangedAnnotation; may be empty

 private:
  ConnectedAgents* agents_ = nullptr;
  const api::Kind* kind_ = nullptr;
  std::string node_;
  bool is_network_view_ = false;
  Duration bookmark_interval_;
  uint64_t since_ = 0;
  std::vector<std::pair<uint64_t, size_t>> known_;  // each digest and its position, sorted
  std::string unchanged_;
};

}  // namespace coracle::apiserver
