// SPDX-License-Identifier: GPL-2.0-or-later
// Counts the agents that have watches on this server. The budget grows with them, and an agent that
// it has no room for is refused with 503, which makes it try another server.
#pragma once

#include <map>
#include <string>

#include "budget/budget.h"

namespace coracle::apiserver {

class ConnectedAgents {
 public:
  ConnectedAgents(port::Clock& clock, budget::Budget& budget) : clock_(clock), budget_(budget) {
    on_count_changed();
  }

  Result<> add_watch(const std::string& node);
  void remove_watch(const std::string& node);

 private:
  void on_count_changed();

  port::Clock& clock_;
  budget::Budget& budget_;
  std::map<std::string, size_t> watches_;  // by node
  Mono next_warning_;
};

}  // namespace coracle::apiserver
