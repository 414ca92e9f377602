// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/follower_tracker.h"

#include <algorithm>

namespace coracle::store {

FollowerTracker::FollowerTracker(const Replica& replica)
    : parts_(replica.parts),
      raft_(replica.raft) {}

Duration FollowerTracker::patience() const {
  const Timing& timing = parts_.options.timing;
  return timing.tick * timing.election_ticks * 2;
}

bool FollowerTracker::hears(raft::NodeId member) const {
  if (member == parts_.identity.member) return true;
  const auto heard = heard_.find(member);
  return heard != heard_.end() && parts_.clock.now() - heard->second < patience();
}

bool FollowerTracker::knows_who_is_there() const {
  const auto& all = raft_.roster().members();
  return parts_.clock.now() - led_since_ >= patience() ||
         std::ranges::all_of(all, [&](const Member& each) { return hears(each.id); });
}

bool FollowerTracker::keeps_up(const Member& member) const {
  const raft::Machine& machine = raft_.machine();
  const raft::Progress* progress = machine.tracker().find(member.id);
  return progress != nullptr && hears(member.id) && progress->match() != 0 &&
         progress->match() + kCaughtUp >= machine.log().committed();
}

// True if it has answered for some heartbeats without reporting a full disk. The time since its
// last answer does not count, because a stalled member reports nothing.
bool FollowerTracker::has_disk_space(raft::NodeId member) const {
  const Timing& timing = parts_.options.timing;
  const auto heard = heard_.find(member);
  const auto full = reported_full_.find(member);
  const Mono since = full == reported_full_.end() ? led_since_ : std::max(led_since_, full->second);
  return heard != heard_.end() && heard->second - since >= timing.tick * timing.election_ticks;
}

// A learner that waits for its vote and has what it needs for it; null: none.
const Member* FollowerTracker::caught_up() const {
  for (const Member& member : raft_.roster().members()) {
    if (member.role == MemberRole::kLearner && member.wants_vote && keeps_up(member))
      return &member;
  }
  return nullptr;
}

// A further voter beside a dead one may be what the quorum then hangs on: if the newcomer failed,
// those who were enough before could not even remove it. The dead one is to be removed first.
bool FollowerTracker::can_bear_another_voter() const {
  const auto& voters = raft_.roster().configuration().voters;
  const auto here = static_cast<size_t>(
      std::count_if(voters.begin(), voters.end(), [&](raft::NodeId id) { return hears(id); }));
  const size_t quorum = (voters.size() + 1) / 2 + 1;
  return here == voters.size() || here >= quorum;
}

void FollowerTracker::forget_removed() {
  const auto removed = [&](const auto& each) { return raft_.roster().find(each.first) == nullptr; };
  std::erase_if(heard_, removed);
  std::erase_if(reported_full_, removed);
}

}  // namespace coracle::store
