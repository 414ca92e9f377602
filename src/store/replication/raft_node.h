// SPDX-License-Identifier: GPL-2.0-or-later
// This member's Raft state machine, with its log, its configuration and the last applied entry.
#pragma once

#include <memory>
#include <vector>

#include "raft/core.h"
#include "store/replication/proposer.h"
#include "store/replication/raft_log.h"
#include "store/replication/roster.h"
#include "store/store_status.h"

namespace coracle::store {

class RaftNode {
 public:
  RaftNode(StoreParts& parts, StoreStatus& status);

  Result<> open_core(const Applied& applied, Roster roster, uint64_t seed);
  void set_applied(raft::EntryId entry);
  void restore(raft::EntryId snapshot, Roster roster);
  bool sole_voter() const;
  bool alone() const;
  Stance stance() const;
  void give(raft::Input input);
  void respond(std::vector<raft::Message> responses);
  void give_up(std::string_view why);
  Result<std::vector<raft::Entry>> unapplied_entries() const;

  raft::Core& core() { return *core_; }
  const raft::Machine& machine() const { return core_->machine(); }
  RaftLog& log() { return raft_log_; }
  const RaftLog& log() const { return raft_log_; }
  Roster& roster() { return roster_; }
  raft::EntryId applied() const { return last_applied_; }
  bool leads() const { return machine().role() == raft::Role::kLeader; }
  bool ignores(raft::Term term) const { return ignored_term_ != 0 && term == ignored_term_; }

 private:
  StoreParts& parts_;
  StoreStatus& status_;

  RaftLog raft_log_;
  Roster roster_;
  std::unique_ptr<raft::Core> core_;
  raft::EntryId last_applied_;
  raft::Term ignored_term_ = 0;  // its leader knows of entries that this member has lost
};

}  // namespace coracle::store
