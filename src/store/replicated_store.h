// SPDX-License-Identifier: GPL-2.0-or-later
// The store of one member. Proposals of a turn become entries; raft says what must be written, sent
// and applied; the log job queue writes; what is committed is applied on the loop and reported to
// those who wait. A cluster of one voter is nothing special, except that it never ticks.
//
// This class orders the work of a turn, and passes the effects of raft to its parts. Each part uses
// only those that are declared before it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "store/disk/state_files.h"
#include "store/replication/client_requests.h"
#include "store/replication/leader_health.h"
#include "store/replication/peer_inbox.h"

namespace coracle::store {

inline constexpr raft::NodeId kFounder = 1;

uint64_t cluster_id(uint64_t entropy);

class ReplicatedStore;
// open_store() without regard to a fence, a condemnation or an interrupted reset.
Result<std::unique_ptr<ReplicatedStore>> open_as_it_is(const StoreOptions& options,
                                                       Vault& vault,
                                                       port::Clock& clock,
                                                       port::Disk& disk,
                                                       port::JobQueue& log_queue,
                                                       port::JobQueue& database_queue);

class ReplicatedStore final : public Store,
                              StoreStatus::Listener,
                              Ticker::Listener,
                              AppendListener,
                              FlushListener,
                              DamageListener {
 public:
  explicit ReplicatedStore(StoreParts parts);
  ~ReplicatedStore() override;

  void keep_reserve() { storage_.keep_reserve(); }  // before anybody is served
  Result<> start(const Applied& applied);  // reads the log; a single voter leads when it returns

  // What a read or a write has found wrong with the pages or the index of the database.
  const std::optional<Error>& database_damage() const { return database_damage_; }

  // For recovery (reset.cc): the durable entries after the applied one, and applying
  // them without a quorum. The store is of no further use after that.
  Result<std::vector<raft::Entry>> unapplied_entries() const { return raft_.unapplied_entries(); }
  Result<raft::EntryId> apply_unconfirmed(std::span<const raft::Entry> entries);

  Handle propose(Proposal proposal, OutcomeCallback done) override {
    return requests_.propose(std::move(proposal), std::move(done));
  }
  Handle confirm(Callback<Result<>> done, const ReadOptions& options) override {
    return requests_.confirm(std::move(done), options);
  }
  raft::Term leading_term() const override;
  bool may_serve_cached() const override;
  uint64_t delivered_version() const override { return storage_.state().delivered(); }
  uint64_t snapshots_installed() const override { return snapshots_.installed(); }
  Membership& membership() override { return members_; }
  bool vouch(std::string_view node) override { return notices_.vouch(node); }
  Result<std::unique_ptr<SnapshotSource>> backup() override;
  Result<> close() override;
  Figures figures() const override;

  Result<api::ObjectRef> find(const api::Kind& kind,
                              std::string_view ns,
                              std::string_view name) const override {
    return storage_.state().find(kind, ns, name);
  }
  Result<std::unique_ptr<Rows>> rows(const std::string& prefix,
                                     const std::string& after,
                                     uint64_t at) const override {
    return storage_.state().rows(prefix, after, at);
  }
  Result<uint64_t> count(const std::string& prefix, const std::string& after) const override {
    return storage_.state().count(prefix, after);
  }
  Handle subscribe(api::ChangeCallback on_change) override {
    return storage_.state().subscribe(std::move(on_change));
  }
  Result<Position> position_after(uint64_t version, std::string prefix) const override {
    return storage_.state().position_after(version, std::move(prefix));
  }
  RingRead read(Position& position, api::Change& change) const override {
    return storage_.state().read(position, change);
  }
  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override;
  bool lacks(const api::Kind& kind, std::string_view ns, std::string_view name) const override {
    const Result<api::ObjectRef> found = storage_.state().find(kind, ns, name);
    return found && !*found;
  }
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override {
    storage_.state().list(kind, ns, visitor);
  }
  void list_after(const api::Kind& kind,
                  const std::string& after,
                  api::Visitor& visitor) const override {
    storage_.state().list_after(kind, after, visitor);
  }
  void list_related_keys(api::Related group,
                         const api::Key* after,
                         api::KeyVisitor& visitor) const override {
    storage_.state().list_related_keys(group, after, visitor);
  }
  bool is_indexed() const override { return storage_.state().is_indexed(); }
  uint64_t objects_read() const override { return storage_.state().objects_read(); }
  uint64_t version() const override { return storage_.state().applied(); }

 private:
  Replica replica() { return {parts_, status_, raft_, storage_, proposer_, desk_}; }
  Result<> apply_committed();
  Result<> lead_alone();
  void stop_if_damaged();
  void pump();
  void handle(raft::Effects effects);
  void handle_soft(const raft::SoftState& soft);
  void handle_message(raft::Message message);

  void on_turn_end() override;
  void on_failed() override { requests_.on_store_failed(); }
  void on_time_passed(Mono now) override;
  void on_heartbeat_due() override { pump(); }
  void on_leader_tick() override;
  void on_stored(std::vector<raft::Message> responses) override;
  void on_install(const raft::Snapshot& snapshot) override { snapshots_.on_install(snapshot); }
  void on_commit_stored() override;
  void on_log_full() override;
  void on_growth_failed() override { storage_.flusher().assume_full(); }
  void on_log_failed(Error error) override { status_.fail_for_good(error); }
  raft::Index commit_to_record() const override {
    return raft_.sole_voter() ? 0 : raft_.applied().index;
  }
  void on_flushed() override;
  void on_state_failed(Error error) override;
  void on_database_damaged(const Error& finding) override;
  Applied applied_now() override;
  std::string keys_witness() override;

  StoreParts parts_;
  StoreStatus status_;
  RaftNode raft_;
  LocalStorage storage_;
  Proposer proposer_;
  MemberDesk desk_;
  FollowerTracker followers_;
  StandingReport report_;
  MemberChanges members_;
  LeaderHealth leader_health_;
  SecretsEncryption keys_;
  LeaderNotices notices_;
  ClientRequests requests_;
  EntryApplier applier_;
  Snapshots snapshots_;
  Ticker ticker_;
  PeerInbox inbox_;

  // The end of the log that was found at the start: an earlier process may have applied all of it.
  raft::Index recovered_end_ = 0;
  std::optional<Error> database_damage_;
  bool pumping_ = false;
};

}  // namespace coracle::store
