// SPDX-License-Identifier: GPL-2.0-or-later
// Who keeps the replicated store, and how that changes. Every member answers questions from what it
// has applied; changes are carried to the leader, one at a time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/callback.h"
#include "base/result.h"
#include "raft/message.h"

namespace coracle::store {

enum class MemberRole : uint8_t { kLearner, kVoter };

// As replicated: every member knows all of them. Ids are never used twice.
struct Member {
  raft::NodeId id = raft::kNobody;
  std::string name;                    // of its Node
  std::vector<std::string> addresses;  // "192.0.2.7:6444", for peers
  std::string api_address;             // "192.0.2.7:6443", for agents and people; may be empty
  MemberRole role = MemberRole::kLearner;
  bool wants_vote = false;  // a learner that is promoted by itself once it has caught up
  friend bool operator==(const Member&, const Member&) = default;
};

struct Standing {
  raft::NodeId self = raft::kNobody;
  raft::NodeId leader = raft::kNobody;  // kNobody: no quorum, or not known yet
  raft::Term term = 0;
  bool leading = false;  // and this term has committed something: reactors may run
  bool damaged = false;  // it gave up: to be opened again, and to come back as a new member
  uint64_t commit = 0;
  uint64_t applied = 0;
  bool removed = false;  // it is no member any more: nothing is served
  bool failed = false;   // a write or sync failed: nothing is acknowledged until a restart
  bool stalled = false;  // its disk has not completed a write for several seconds
  struct Lag {
    raft::NodeId id = raft::kNobody;
    uint64_t match = 0;   // known to be on its disk
    bool active = false;  // heard of within an election timeout
  };
  std::vector<Lag> members;  // only where it leads
};

class Membership {
 public:
  virtual uint64_t cluster() const = 0;  // id of the cluster, made at its first start
  virtual const std::vector<Member>& members() const = 0;
  virtual Standing standing() const = 0;
  // The one rule for when a new feature may be used: see transport.h.
  virtual bool all_members_support(uint8_t protocol_version) const = 0;
  // The leader, `leading`, the term or the members have changed.
  virtual Handle subscribe_to_standing(Callback<> on_change) = 0;
  // Store::vouch() was called for this node on any member. Only the leader is notified.
  virtual Handle subscribe_to_heartbeats(Callback<std::string_view> on_heartbeat) = 0;
  // A row of this member was lost, by its storage key. The leader writes it again if it has it.
  virtual Handle subscribe_to_damaged_rows(Callback<const std::string&> on_damage) = 0;

  // The errors of the following changes are kUnavailable (there is no leader, or another change is
  // under way), kNotFound, kConflict (the ID or name is taken, or it is the last voter) and
  // kTimeout (the outcome is unknown). A cancelled change goes on.

  // Adds a learner with a fresh id (0) or replaces addresses of a known one. The fresh id is found
  // by name in members() once the outcome is good. kConflict: somebody else was faster, or the name
  // is taken.
  virtual Handle put_member(Member member, Callback<Result<>> done) = 0;
  virtual Handle promote(raft::NodeId id, Callback<Result<>> done) = 0;
  virtual Handle remove(raft::NodeId id, Callback<Result<>> done) = 0;
  virtual Handle transfer(raft::NodeId to, Callback<Result<>> done) = 0;

 protected:
  ~Membership() = default;
};

}  // namespace coracle::store
