// SPDX-License-Identifier: GPL-2.0-or-later
// Campaigns before the election timeout when the leader's machine refuses connections.
#pragma once

#include "store/replica.h"

namespace coracle::store {

class EarlyElection final : port::Alarm {
 public:
  explicit EarlyElection(const Replica& replica);

  void on_absent(raft::NodeId member);

 private:
  void on_alarm(port::Timer&) override {
    replace_absent_leader();
    status_.schedule_turn();
  }
  void replace_absent_leader();

  StoreParts& parts_;
  StoreStatus& status_;
  RaftNode& raft_;
  LocalStorage& storage_;

  std::unique_ptr<port::Timer> campaign_timer_;
  raft::NodeId absent_leader_ = raft::kNobody;
  raft::Term absent_term_ = 0;
};

}  // namespace coracle::store
