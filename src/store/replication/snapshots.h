// SPDX-License-Identifier: GPL-2.0-or-later
// Sends snapshots, and lets a received one take the place of the state. It fills a file of another
// name; the file `current` says which one counts, so the old state, with its WAL, stays until the
// new one is complete and durable. Readers go on in the old one until then.
#pragma once

#include "store/replica.h"
#include "store/replication/entry_applier.h"
#include "store/replication/member_changes.h"

namespace coracle::store {

class Snapshots {
 public:
  Snapshots(const Replica& replica, MemberChanges& members, EntryApplier& applier);

  void send_snapshot(raft::Message message);
  void on_snapshot_sent(raft::NodeId to, bool failed);
  bool is_writing_snapshot() const;
  bool is_receiving_from(raft::NodeId member) const;
  Result<> on_snapshot_begin(raft::NodeId from, const raft::Message& message);
  Result<> on_snapshot_chunk(raft::NodeId from, std::string_view chunk);
  Result<> on_snapshot_end(raft::NodeId from, raft::Message message);
  void on_snapshot_broken(raft::NodeId from);
  void on_install(const raft::Snapshot& snapshot);
  void try_install();
  void finish_install();

  bool is_installing() const { return installing_.has_value(); }
  uint64_t installed() const { return snapshots_installed_; }

 private:
  class InstallJob;
  struct IncomingSnapshot;
  // In the last stage the new state is in use, and the feeds get the differences.
  enum class Stage : uint8_t { kIdle, kReplacing, kComparing };

  template <class Work>
  void write_snapshot(Work work);
  void discard_snapshot();
  void on_installed(const Applied& applied, Result<> result);

  StoreParts& parts_;
  StoreStatus& status_;
  RaftNode& raft_;
  LocalStorage& storage_;
  Proposer& proposer_;
  MemberChanges& members_;
  EntryApplier& applier_;

  Reserve install_room_;
  std::shared_ptr<IncomingSnapshot> incoming_;
  std::optional<raft::Snapshot> installing_;
  Stage stage_ = Stage::kIdle;  // of its installation
  uint64_t snapshots_installed_ = 0;
  port::JobHandle jobs_;
};

}  // namespace coracle::store
