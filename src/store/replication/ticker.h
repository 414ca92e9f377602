// SPDX-License-Identifier: GPL-2.0-or-later
// Gives Raft its ticks, with as few wake-ups as possible. A member that is alone never ticks.
#pragma once

#include <memory>
#include <utility>

#include "store/replica.h"

namespace coracle::store {

class Ticker final : port::Alarm {
 public:
  class Listener {
   public:
    virtual void on_time_passed(Mono now) = 0;
    virtual void on_heartbeat_due() = 0;  // It must not wait for the end of the turn.
    virtual void on_leader_tick() = 0;

   protected:
    ~Listener() = default;
  };

  Ticker(const Replica& replica, Listener& listener);

  void arm_tick();
  void defer_ticks();

  void on_leader_contact() { silent_ticks_ = 0; }
  void on_leader_changed() {
    silent_ticks_ = 0;
    if (raft_.machine().leader() != raft::kNobody) leaderless_ticks_ = 0;
    if (std::exchange(deferred_ticks_, 0) > 0) tick_timer_->arm(tick_due_);
  }

 private:
  void on_alarm(port::Timer&) override {
    on_tick();
    status_.schedule_turn();
  }
  void keep_heartbeat_interval(Mono now);
  void record_commit_without_leader();
  void on_slice_end();
  void on_tick();

  StoreParts& parts_;
  StoreStatus& status_;
  RaftNode& raft_;
  LocalStorage& storage_;

  Listener& listener_;
  std::unique_ptr<port::Timer> tick_timer_;
  Mono last_tick_;
  Mono tick_due_;
  uint32_t deferred_ticks_ = 0;  // that the timer waits for, beyond the one at tick_due_
  uint32_t silent_ticks_ = 0;    // since a leader was heard of
  uint64_t leaderless_ticks_ = 0;
};

}  // namespace coracle::store
