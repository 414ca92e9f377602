// SPDX-License-Identifier: GPL-2.0-or-later
// On the leader: which members answer, which keep up with the log, and which have disk space.
#pragma once

#include <map>

#include "store/replica.h"

namespace coracle::store {

inline constexpr raft::Index kCaughtUp =
    128;  // entries that a learner may lack and still be promoted

class FollowerTracker {
 public:
  explicit FollowerTracker(const Replica& replica);

  bool hears(raft::NodeId member) const;
  bool knows_who_is_there() const;
  bool keeps_up(const Member& member) const;
  bool has_disk_space(raft::NodeId member) const;
  const Member* caught_up() const;
  bool can_bear_another_voter() const;
  void forget_removed();

  void on_contact(raft::NodeId member) { heard_[member] = parts_.clock.now(); }
  void on_disk_full(raft::NodeId member) { reported_full_[member] = parts_.clock.now(); }
  void on_leader_changed() { led_since_ = parts_.clock.now(); }

 private:
  Duration patience() const;

  StoreParts& parts_;
  RaftNode& raft_;

  std::map<raft::NodeId, Mono> heard_;
  std::map<raft::NodeId, Mono> reported_full_;
  Mono led_since_;
};

}  // namespace coracle::store
