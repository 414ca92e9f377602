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
  bool all_members_support(uint8_t protocol_version) const override;
  Handle subscribe_to_standing(Callback<> on_change) override {
    return desk_.standing.add(std::move(on_change));
  }
  Handle subscribe_to_heartbeats(Callback<std::string_view> on_heartbeat) override {
    return desk_.heartbeats.add(std::move(on_heartbeat));
  }
  Handle subscribe_to_damaged_rows(Callback<const std::string&> on_damage) override {
    return desk_.damaged_rows.add(std::move(on_damage));
  }

 private:
  Handle put_member(Member member, Callback<Result<>> done) override;
  Handle promote(raft::NodeId id, Callback<Result<>> done) override;
  Handle remove(raft::NodeId id, Callback<Result<>> done) override;
  Handle transfer(raft::NodeId to, Callback<Result<>> done) override;
  Handle ask_for_change(MemberRequest request, Callback<Result<>> done);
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
