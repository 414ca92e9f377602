// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/early_election.h"

#include <algorithm>

namespace coracle::store {

namespace {

constexpr Duration kCampaignFirst = milliseconds(50);
constexpr Duration kCampaignTurn = milliseconds(100);

}  // namespace

EarlyElection::EarlyElection(const Replica& replica)
    : parts_(replica.parts),
      status_(replica.status),
      raft_(replica.raft),
      storage_(replica.storage),
      campaign_timer_(parts_.clock.timer(*this)) {}

// A leader whose process has gone is not waited for. The others take turns by their ids, so that no
// two ask at once; who asked in vain asks again when the next call is refused. Whoever still hears
// the leader refuses the vote, so nothing is lost by a wrong alarm. Once somebody was voted for
// there is a newer term, which is left alone: where disks are slow the votes are still being
// written.
void EarlyElection::on_absent(raft::NodeId member) {
  if (status_.stopped() || raft_.leads()) return;
  const raft::Machine& machine = raft_.machine();
  if (machine.leader() != raft::kNobody) {
    absent_leader_ = machine.leader();
    absent_term_ = machine.term();
  }
  if (absent_leader_ != member || machine.term() != absent_term_) return;
  if (campaign_timer_->armed()) return;
  const auto& voters = raft_.roster().configuration().voters;
  const auto before = std::count_if(voters.begin(), voters.end(), [&](raft::NodeId each) {
    return each != member && each < parts_.identity.member;
  });
  raft_.give({.kind = raft::Input::Kind::kForgetLeader});
  campaign_timer_->arm(parts_.clock.now() + kCampaignFirst + kCampaignTurn * before);
  status_.schedule_turn();
}

// Unless another one was faster.
void EarlyElection::replace_absent_leader() {
  if (status_.stopped() || raft_.leads() || storage_.waits_for_disk()) return;
  const raft::Machine& machine = raft_.machine();
  if (machine.leader() != raft::kNobody || machine.term() != absent_term_) return;
  raft_.give({.kind = raft::Input::Kind::kCampaign});
}

}  // namespace coracle::store
