// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/leadership_transfer.h"

#include <algorithm>

namespace coracle::daemon {

namespace {

constexpr Duration kTransferTimeout = seconds(1);

// The active voter with the longest log. Only a leader knows any.
raft::NodeId choose_successor(const store::Membership& membership) {
  const store::Standing standing = membership.standing();
  const store::Standing::Lag* best = nullptr;
  for (const store::Standing::Lag& each : standing.members) {
    const bool votes = std::ranges::any_of(membership.members(), [&](const store::Member& member) {
      return member.id == each.id && member.role == store::MemberRole::kVoter;
    });
    if (!votes || !each.active || each.id == standing.self) continue;
    if (best == nullptr || each.match > best->match) best = &each;
  }
  return best != nullptr ? best->id : raft::kNobody;
}

}  // namespace

LeadershipTransfer::LeadershipTransfer(store::Membership& membership,
                                       port::Clock& clock,
                                       LifecycleInputs& inputs)
    : inputs_(inputs),
      timeout_(clock.timer(*this)) {
  const raft::NodeId successor = choose_successor(membership);
  if (successor == raft::kNobody) {
    inputs_.post(Input::kLeadershipReleased);
    return;
  }
  timeout_->arm(clock.now() + kTransferTimeout);
  member_change_ += membership.transfer(successor, {this, &LeadershipTransfer::on_membership});
}

}  // namespace coracle::daemon
