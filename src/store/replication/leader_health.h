// SPDX-License-Identifier: GPL-2.0-or-later
// Transfers the leadership away from a member whose disk hangs, is full or has damaged rows.
#pragma once

#include "store/replica.h"
#include "store/replication/follower_tracker.h"

namespace coracle::store {

class LeaderHealth {
 public:
  LeaderHealth(const Replica& replica, const FollowerTracker& followers);

  void hand_over_if_unfit();

 private:
  StoreParts& parts_;
  RaftNode& raft_;
  LocalStorage& storage_;
  const FollowerTracker& followers_;

  Mono next_hand_over_;
  raft::NodeId handed_to_ = raft::kNobody;
  uint64_t damage_known_ = 0;  // rows met before the last transfer
};

}  // namespace coracle::store
