// SPDX-License-Identifier: GPL-2.0-or-later
// Raft's ticks, and how few wake-ups they can be given with.
#include <algorithm>
#include <utility>

#include "store/replicated_store.h"

namespace coracle::store {
namespace {

// Longer than the slowest sync that a working card is expected to take.
constexpr Duration kStallAfter = seconds(6);

}  // namespace

void ReplicatedStore::arm_tick() {
  if (alone() || stopped() || tick_timer_->armed()) return;
  const Timing& timing = parts_.options.timing;
  state_.slices().listen(*this, timing.tick);
  // A leader wakes only for its heartbeats; keep_heartbeat_interval() gives the ticks in between.
  tick_due_ = parts_.clock.now() + (leads() ? timing.heartbeat() : timing.tick);
  tick_timer_->arm(tick_due_);
}

// The leader's next heartbeat would void the ticks before it, so a follower wakes for them only if
// it is late. They keep their phase: followers that tick together would split the vote more often.
void ReplicatedStore::defer_ticks(raft::NodeId leader) {
  const Timing& timing = parts_.options.timing;
  const Mono now = parts_.clock.now();
  if (now >= tick_due_) {
    tick_due_ = tick_due_ + timing.tick * ((now - tick_due_).ns / timing.tick.ns + 1);
    expire_requests(now);
  }
  deferred_ticks_ = timing.heartbeat_ticks;
  const bool may_skip_heartbeat = parts_.options.transport->dialect(leader) == Dialect::kClocks;
  tick_timer_->arm(tick_due_ + timing.heartbeat() * (may_skip_heartbeat ? 2 : 1));
}

// Such a member cannot vote, not even for itself, and a vote that it has given is still being
// written. A campaign would only cancel the election that is under way.
bool ReplicatedStore::waits_for_disk() const {
  return appender_->writing_for() >= parts_.options.timing.tick;
}

bool ReplicatedStore::stalled() const {
  if (appender_->writing_for() >= kStallAfter) return true;
  return blocked_since_ && parts_.clock.now() - *blocked_since_ >= kStallAfter * 2;
}

// A flush may need several syncs, so the state job queue is given longer than the log.
void ReplicatedStore::note_progress() {
  if (applying_.empty() || !flusher_.busy()) return blocked_since_.reset();
  if (!blocked_since_) blocked_since_ = parts_.clock.now();
}

// A busy loop delays ticks, while the followers' clocks run on. After a late tick the heartbeat is
// due at once, and it does not wait for the rest of the turn.
void ReplicatedStore::keep_heartbeat_interval(Mono now) {
  const Timing& timing = parts_.options.timing;
  const bool late = now - std::exchange(last_tick_, now) >= timing.heartbeat();
  if (!late || !leads()) return;
  for (uint32_t tick = 1; tick < timing.heartbeat_ticks && leads(); ++tick)
    give({.kind = raft::Input::Kind::kTick});
  pump();
  arm_tick();
}

// Raft cannot be stepped from inside a read, so these bypass it. They carry no commit index and no
// read number: all they do is to keep the followers from campaigning, and the leader from stepping
// down for lack of a quorum.
void ReplicatedStore::on_slice_end() {
  Transport* transport = parts_.options.transport;
  if (transport == nullptr || stopped()) return;
  const raft::NodeId self = parts_.identity.member;
  const raft::NodeId leader = core_->machine().leader();
  for (const Member& member : members()) {
    if (member.id == self || (leader != self && leader != member.id)) continue;
    transport->send_now({.type = leader == self ? raft::MessageType::kHeartbeat
                                                : raft::MessageType::kHeartbeatReply,
                         .to = member.id,
                         .from = self,
                         .term = core_->machine().term()});
  }
}

void ReplicatedStore::on_tick() {
  if (stopped()) return;
  const Mono now = parts_.clock.now();
  const uint32_t ticks = 1 + std::exchange(deferred_ticks_, 0);
  for (uint32_t tick = 0; tick < ticks && (leads() || !waits_for_disk()); ++tick)
    give({.kind = raft::Input::Kind::kTick});
  keep_heartbeat_interval(now);
  // A learner never campaigns, so raft does not tell it that the leader is gone.
  const uint32_t patience = 2 * parts_.options.timing.election_ticks;
  if (!leads() && core_->machine().leader() != raft::kNobody) silent_ticks_ += ticks;
  if (silent_ticks_ > patience) {
    silent_ticks_ = 0;
    give({.kind = raft::Input::Kind::kForgetLeader});
  }
  expire_requests(now);
  if (leads()) hand_over_if_unfit();
  if (stance() != Stance::kLeading) return;
  for (MemberRequest& request : std::exchange(undecided_, {}))
    take_change(std::move(request));
  promote_who_caught_up();
  if (vault_.lacks_keys() && all_speak(Dialect::kSealed)) make_key();
}

}  // namespace coracle::store
