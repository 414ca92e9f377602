// SPDX-License-Identifier: GPL-2.0-or-later
// What an agent's watch leaves out: objects that the agent already has, most of other nodes' Nodes,
// and changes that it would not see. The protocol is in api/network/agent_link.h.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "apiserver/format.h"

namespace coracle::apiserver {

class AgentWatch {
 public:
  // Null for the watch of any other client.
  static Result<std::unique_ptr<AgentWatch>> read(const Request& request, Format format);

  Duration bookmark_interval() const { return bookmark_interval_; }  // 0: no bookmarks
  // Whether the agent gets only view() of the object with this name.
  bool is_reduced(std::string_view name) const;
  std::string view(std::string_view text) const;  // the same for all agents' watches of a kind
  // Notes a stored object as unchanged if the agent has it as it would be sent.
  bool is_known(std::string_view name, std::string_view text, uint64_t version);
  std::string take_unchanged();  // the value of api::kUnchangedAnnotation; may be empty

 private:
  const api::Kind* kind_ = nullptr;
  std::string node_;
  bool is_network_view_ = false;
  Duration bookmark_interval_;
  std::map<uint64_t, size_t> known_;  // the position of each digest
  std::string unchanged_;
};

}  // namespace coracle::apiserver
