// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/leader_health.h"

#include "base/log.h"

namespace coracle::store {

namespace {

constexpr Duration kHandOverNext = seconds(1);    // to another one, if it came back
constexpr Duration kHandOverAgain = seconds(20);  // once each was tried

}  // namespace

LeaderHealth::LeaderHealth(const Replica& replica, const FollowerTracker& followers)
    : parts_(replica.parts),
      raft_(replica.raft),
      storage_(replica.storage),
      followers_(followers) {}

// A leader without room must refuse what others could store, and one with damaged rows cannot judge
// writes to them. Followers report only a full disk, so each is tried in turn, then not too often.
void LeaderHealth::hand_over_if_unfit() {
  const bool hangs = storage_.stalled();
  const bool damaged = storage_.state().damaged_rows() > damage_known_;
  const bool unfit = hangs || damaged || storage_.flusher().full();
  if (!unfit) handed_to_ = raft::kNobody;
  if (!unfit || raft_.sole_voter() || parts_.clock.now() < next_hand_over_) return;
  const raft::Machine& machine = raft_.machine();
  const auto fit = [&](const Member& member) {
    const raft::Progress* progress = machine.tracker().find(member.id);
    return member.id != parts_.identity.member && member.role == MemberRole::kVoter &&
           progress != nullptr && progress->recently_active &&
           (hangs || damaged || followers_.has_disk_space(member.id)) &&
           (!hangs || progress->match() > raft_.applied().index) &&
           progress->match() + kCaughtUp >= machine.log().committed();
  };
  const Member* chosen = nullptr;
  for (const Member& member : raft_.roster().members()) {
    if (!fit(member)) continue;
    const bool later = member.id > handed_to_;
    const bool chosen_later = chosen != nullptr && chosen->id > handed_to_;
    if (chosen == nullptr || (later && !chosen_later)) chosen = &member;
  }
  if (chosen == nullptr) return;
  const bool tried_all = chosen->id <= handed_to_;
  next_hand_over_ = parts_.clock.now() + (tried_all ? kHandOverAgain : kHandOverNext);
  handed_to_ = chosen->id;
  damage_known_ = storage_.state().damaged_rows();
  LOG(kWarn, "store: this server is unhealthy; transferring leadership", kv("to", chosen->id),
      kv("error", hangs                       ? "the disk does not respond"
                  : storage_.flusher().full() ? "disk full"
                                              : "damaged rows"));
  raft_.give({.kind = raft::Input::Kind::kTransfer, .node = chosen->id});
}

}  // namespace coracle::store
