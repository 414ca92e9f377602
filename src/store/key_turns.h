// SPDX-License-Identifier: GPL-2.0-or-later
// Fairness between servers that write one object. A follower needs a round trip to try again after
// a conflict, so writers on the leader could win every race. Once a proposal has lost several, the
// leader keeps the next write of that key for its server, and the others wait for a moment.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "store/queue.h"

namespace coracle::store {

class KeyTurns {
 public:
  bool empty() const { return turns_.empty(); }
  // `member` lost a race by the entry at `index`. It writes `key` next, after those before it.
  void reserve(std::string_view key, raft::NodeId member, raft::Index index);
  // True: it is not the turn of `member`, and `pending` has been moved away to wait.
  bool delay(std::string_view key, raft::NodeId member, Pending& pending);
  // `member` has written `key`.
  void used(std::string_view key, raft::NodeId member, ProposalQueue& queue);
  // Ends the turns of members that do not come back.
  void expire(Mono now, raft::Index applied, ProposalQueue& queue);
  void end_all(ProposalQueue& queue);

 private:
  struct Turn {
    std::string key;
    raft::NodeId member = raft::kNobody;
    raft::Index index = 0;
    std::optional<Mono> ends = {};  // set once the member can know that it lost
    std::vector<Pending> delayed = {};
  };
  std::deque<Turn>::iterator current(std::string_view key);
  void end(const std::deque<Turn>::iterator& turn, ProposalQueue& queue);

  std::deque<Turn> turns_;  // at most one for each key and member
};

}  // namespace coracle::store
