// SPDX-License-Identifier: GPL-2.0-or-later
// Derives this member's Standing, and calls the listeners when it has changed.
#pragma once

#include "store/replica.h"
#include "store/replication/follower_tracker.h"

namespace coracle::store {

class StandingReport {
 public:
  StandingReport(const Replica& replica, FollowerTracker& followers);

  Standing standing() const;
  void tell_standing();

  bool is_stalled() const { return told_.stalled; }  // as last reported
  void assume_reported() { told_ = standing(); }
  void on_members_changed() { members_changed_ = true; }

 private:
  StoreParts& parts_;
  StoreStatus& status_;
  RaftNode& raft_;
  LocalStorage& storage_;
  MemberDesk& desk_;
  FollowerTracker& followers_;

  Standing told_;  // what the listeners know
  uint64_t reported_superseded_by_ = 0;
  bool members_changed_ = false;
};

}  // namespace coracle::store
