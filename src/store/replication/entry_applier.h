// SPDX-License-Identifier: GPL-2.0-or-later
// Applies committed entries in order, as fast as the database and the event loop allow.
#pragma once

#include <deque>

#include "store/replica.h"
#include "store/replication/follower_tracker.h"
#include "store/replication/member_changes.h"
#include "store/secrets_encryption.h"

namespace coracle::store {

class EntryApplier {
 public:
  EntryApplier(const Replica& replica,
               FollowerTracker& followers,
               MemberChanges& members,
               SecretsEncryption& keys);

  void add_committed(raft::Message message);
  bool resume();
  void apply_waiting();
  void apply_entry(const raft::Entry& entry);

  void end_turn() { applied_in_turn_ = 0; }
  bool has_backlog() const { return !applying_.empty(); }
  bool is_paused() const { return resumes_applying_; }  // until resume()
  uint64_t mutations() const { return entries_; }
  // During a replay nobody is served, so a turn has no limit of entries.
  void set_replaying(bool is_replaying) { starting_ = is_replaying; }
  bool is_replaying() const { return starting_; }

 private:
  bool may_apply(const raft::Entry& entry);
  void apply_normal(const raft::Entry& entry);
  void release_log();

  StoreParts& parts_;
  StoreStatus& status_;
  RaftNode& raft_;
  LocalStorage& storage_;
  Proposer& proposer_;
  MemberDesk& desk_;
  FollowerTracker& followers_;
  MemberChanges& members_;
  SecretsEncryption& keys_;

  std::deque<raft::Message> applying_;  // committed, in order
  size_t applied_in_first_ = 0;         // entries of the first one
  size_t applied_in_turn_ = 0;
  uint64_t entries_ = 0;
  raft::Index commit_asked_ = 0;   // to be made durable
  bool resumes_applying_ = false;  // The last turn reached its limit of entries.
  bool starting_ = false;
};

}  // namespace coracle::store
