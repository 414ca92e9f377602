// SPDX-License-Identifier: GPL-2.0-or-later
// Changes of the members: forwards them to the leader, decides on them there, and applies them.
#pragma once

#include <string>
#include <vector>

#include "store/replica.h"
#include "store/replication/follower_tracker.h"
#include "store/replication/standing_report.h"

namespace coracle::store {

class MemberChanges final : public Membership {
 public:
  MemberChanges(const Replica& replica, FollowerTracker& followers, StandingReport& report);

  void take_change(MemberRequest request);
  void decide_waiting();
  void apply_change(const raft::Entry& entry);
  void read_former_addresses();
  void roster_changed();

  void on_leader_changed() { undecided_.clear(); }
  uint64_t cluster() const override { return parts_.identity.cluster; }
  const std::vector<Member>& members() const override { return raft_.roster().members(); }
  Standing standing() const override { return report_.standing(); }
  void listen(StandingListener& listener) override { desk_.listen(listener); }
  void unlisten(StandingListener& listener) override { desk_.unlisten(listener); }
  void forget(MembershipWaiter& waiter) override { desk_.forget(waiter); }

 private:
  void put_member(Member member, MembershipWaiter& waiter) override;
  void promote(raft::NodeId id, MembershipWaiter& waiter) override;
  void remove(raft::NodeId id, MembershipWaiter& waiter) override;
  void transfer(raft::NodeId to, MembershipWaiter& waiter) override;
  void ask_for_change(MemberRequest request, MembershipWaiter& waiter);
  Result<> check_quorum_stays(const MemberRequest& request, bool has_heir) const;
  Result<> propose_change(const MemberRequest& request);
  Result<> apply_request(const raft::ConfChange& change, const MemberRequest& request);
  void promote_who_caught_up();

  StoreParts& parts_;
  StoreStatus& status_;
  RaftNode& raft_;
  Proposer& proposer_;
  MemberDesk& desk_;
  FollowerTracker& followers_;
  StandingReport& report_;

  raft::Index last_change_ = 0;                // proposed by this leader
  std::vector<MemberRequest> undecided_;       // until the leader knows who is there
  std::vector<std::string> former_addresses_;  // fence.h
};

}  // namespace coracle::store
