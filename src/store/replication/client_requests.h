// SPDX-License-Identifier: GPL-2.0-or-later
// Writes and quorum reads, from their callers to Raft, and their time limits and refusals.
#pragma once

#include "store/replica.h"
#include "store/replication/read_gate.h"
#include "store/replication/standing_report.h"

namespace coracle::store {

class ClientRequests final : port::Alarm {
 public:
  ClientRequests(const Replica& replica, StandingReport& report, uint64_t first_read);

  Handle propose(Proposal proposal, OutcomeCallback done);
  Handle confirm(Callback<Result<>> done, const ReadOptions& options);
  void propose_batch();
  void ask_reads();
  void release_reads();
  void deliver_answers();
  void expire_requests(Mono now);
  void on_store_failed();

  void end_reads(const Error& error) { reads_.end(error); }
  void on_read_index(const raft::ReadState& read) { reads_.answered(read); }
  void on_leader_changed() { reads_.ask_again(); }

 private:
  void on_alarm(port::Timer&) override { status_.schedule_turn(); }

  StoreParts& parts_;
  StoreStatus& status_;
  RaftNode& raft_;
  LocalStorage& storage_;
  Proposer& proposer_;
  MemberDesk& desk_;
  StandingReport& report_;

  ReadGate reads_;
  std::unique_ptr<port::Timer> lazy_timer_;
  Mono leader_known_at_;  // at the last tick with a leader, or the start
};

}  // namespace coracle::store
