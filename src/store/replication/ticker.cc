// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/ticker.h"

#include <utility>

namespace coracle::store {

Ticker::Ticker(const Replica& replica, Listener& listener)
    : parts_(replica.parts),
      status_(replica.status),
      raft_(replica.raft),
      storage_(replica.storage),
      listener_(listener),
      tick_timer_(parts_.clock.timer(*this)) {}

void Ticker::arm_tick() {
  if (raft_.alone() || status_.stopped() || tick_timer_->armed()) return;
  const Timing& timing = parts_.options.timing;
  storage_.state().slices().listen({this, &Ticker::on_slice_end}, timing.tick);
  // A leader wakes only for its heartbeats; keep_heartbeat_interval() gives the ticks in between.
  tick_due_ = parts_.clock.now() + (raft_.leads() ? timing.heartbeat() : timing.tick);
  tick_timer_->arm(tick_due_);
}

// The leader's next heartbeat would void the ticks before it, so a follower wakes for them only if
// it is late. They keep their phase: followers that tick together would split the vote more often.
void Ticker::defer_ticks() {
  const Timing& timing = parts_.options.timing;
  const Mono now = parts_.clock.now();
  if (now >= tick_due_) {
    tick_due_ = tick_due_ + timing.tick * ((now - tick_due_).ns / timing.tick.ns + 1);
    listener_.on_time_passed(now);
  }
  deferred_ticks_ = timing.heartbeat_ticks;
  tick_timer_->arm(tick_due_ + timing.heartbeat());
}

// A busy loop delays ticks, while the followers' clocks run on. After a late tick the heartbeat is
// due at once, and it does not wait for the rest of the turn.
void Ticker::keep_heartbeat_interval(Mono now) {
  const Timing& timing = parts_.options.timing;
  const bool late = now - std::exchange(last_tick_, now) >= timing.heartbeat();
  if (!late || !raft_.leads()) return;
  for (uint32_t tick = 1; tick < timing.heartbeat_ticks && raft_.leads(); ++tick)
    raft_.give({.kind = raft::Input::Kind::kTick});
  listener_.on_heartbeat_due();
  arm_tick();
}

// Raft cannot be stepped from inside a read, so these bypass it. They carry no commit index and no
// read number: all they do is to keep the followers from campaigning, and the leader from stepping
// down for lack of a quorum.
void Ticker::on_slice_end() {
  Transport* transport = parts_.options.transport;
  if (transport == nullptr || status_.stopped()) return;
  const raft::NodeId self = parts_.identity.member;
  const raft::NodeId leader = raft_.machine().leader();
  for (const Member& member : raft_.roster().members()) {
    if (member.id == self || (leader != self && leader != member.id)) continue;
    transport->send_now({.type = leader == self ? raft::MessageType::kHeartbeat
                                                : raft::MessageType::kHeartbeatReply,
                         .to = member.id,
                         .from = self,
                         .term = raft_.machine().term()});
  }
}

// The commit index reaches the disk with the next entries, and without a leader none come. A boot
// without a quorum would then lack the last applied writes, such as a Pod that this node runs. The
// wait keeps this sync from delaying the votes of an ordinary election.
void Ticker::record_commit_without_leader() {
  if (raft_.machine().leader() != raft::kNobody) return;
  if (++leaderless_ticks_ == uint64_t{4} * parts_.options.timing.election_ticks)
    storage_.appender()->push_commit(raft_.applied().index);
}

void Ticker::on_tick() {
  if (status_.stopped()) return;
  const Mono now = parts_.clock.now();
  const uint32_t ticks = 1 + std::exchange(deferred_ticks_, 0);
  for (uint32_t tick = 0; tick < ticks && (raft_.leads() || !storage_.waits_for_disk()); ++tick)
    raft_.give({.kind = raft::Input::Kind::kTick});
  keep_heartbeat_interval(now);
  // A learner never campaigns, so raft does not tell it that the leader is gone.
  const uint32_t patience = 2 * parts_.options.timing.election_ticks;
  if (!raft_.leads() && raft_.machine().leader() != raft::kNobody) silent_ticks_ += ticks;
  if (silent_ticks_ > patience) {
    silent_ticks_ = 0;
    raft_.give({.kind = raft::Input::Kind::kForgetLeader});
  }
  record_commit_without_leader();
  listener_.on_time_passed(now);
  if (raft_.leads()) listener_.on_leader_tick();
}

}  // namespace coracle::store
