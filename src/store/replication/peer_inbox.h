// SPDX-License-Identifier: GPL-2.0-or-later
// Receives what the other members send, and passes each message to the part that it is for.
#pragma once

#include "store/replica.h"
#include "store/replication/early_election.h"
#include "store/replication/follower_tracker.h"
#include "store/replication/leader_notices.h"
#include "store/replication/member_changes.h"
#include "store/replication/snapshots.h"
#include "store/replication/ticker.h"

namespace coracle::store {

class PeerInbox final : public TransportEvents {
 public:
  PeerInbox(const Replica& replica,
            FollowerTracker& followers,
            MemberChanges& members,
            LeaderNotices& notices,
            Snapshots& snapshots,
            Ticker& ticker);

  void take_early();

 private:
  void on_absent(raft::NodeId member) override { election_.on_absent(member); }
  void on_removed() override { status_.on_removed(); }
  void on_superseded(uint64_t later_cluster) override { status_.on_superseded(later_cluster); }
  bool was_removed(raft::NodeId member) const override {
    return raft_.roster().was_removed(member);
  }
  void on_snapshot_sent(raft::NodeId to, bool failed) override {
    snapshots_.on_snapshot_sent(to, failed);
  }
  Result<> on_snapshot_begin(raft::NodeId from, const raft::Message& message) override {
    return snapshots_.on_snapshot_begin(from, message);
  }
  Result<> on_snapshot_chunk(raft::NodeId from, std::string_view chunk) override {
    if (snapshots_.is_receiving_from(from)) ticker_.on_leader_contact();
    return snapshots_.on_snapshot_chunk(from, chunk);
  }
  Result<> on_snapshot_end(raft::NodeId from, raft::Message message) override {
    return snapshots_.on_snapshot_end(from, std::move(message));
  }
  void on_snapshot_broken(raft::NodeId from) override { snapshots_.on_snapshot_broken(from); }
  bool is_writing_snapshot() const override { return snapshots_.is_writing_snapshot(); }
  void on_message(raft::NodeId from, raft::Message message) override;
  void keep_early(raft::Message message);
  void take_proposal(raft::Message message);
  void on_unreachable(raft::NodeId member) override;

  StoreParts& parts_;
  StoreStatus& status_;
  RaftNode& raft_;
  LocalStorage& storage_;
  Proposer& proposer_;
  FollowerTracker& followers_;
  MemberChanges& members_;
  LeaderNotices& notices_;
  Snapshots& snapshots_;
  Ticker& ticker_;

  EarlyElection election_;
  std::vector<raft::Message> early_;  // for the leader that this one is about to be
  size_t early_bytes_ = 0;
};

}  // namespace coracle::store
