// SPDX-License-Identifier: GPL-2.0-or-later
// The store of one member. Proposals of a turn become entries; raft says what must be written, sent
// and applied; the log job queue writes; what is committed is applied on the loop and told to those
// who wait. A cluster of one voter is nothing special, except that it never ticks.
//
// consensus.cc effects of raft, peers.cc what other members say, members.cc membership,
// install.cc a snapshot taking the place of the state, open.cc first start and recovery, sealing.cc
// keys for Secrets.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "port/jobs.h"
#include "raft/core.h"
#include "store/backup/row_stream.h"
#include "store/disk/appender.h"
#include "store/disk/flusher.h"
#include "store/disk/vault.h"
#include "store/replication/member_desk.h"
#include "store/replication/proposer.h"
#include "store/replication/raft_log.h"
#include "store/replication/read_gate.h"
#include "store/replication/roster.h"
#include "store/replication/transport.h"
#include "store/state_machine.h"
#include "store/store.h"

namespace coracle::store {

// Which file of the directory is the state: named in `current`, the first one if there is none.
inline constexpr const char* kStateFiles[] = {"state.db", "state.2.db"};
inline constexpr const char* kCurrentFile = "current";
inline constexpr raft::NodeId kFounder = 1;
uint64_t cluster_id(uint64_t entropy);
Result<> remove_database(port::Disk& disk, const std::string& path);  // absent is fine
Result<std::string> current_state(const std::string& directory, port::Disk& disk);  // its path

class ReplicatedStore;
// open_store() without regard to a fence, a condemnation or an interrupted reset.
Result<std::unique_ptr<ReplicatedStore>> open_as_it_is(const StoreOptions& options,
                                                       Vault& vault,
                                                       port::Clock& clock,
                                                       port::Disk& disk,
                                                       port::JobQueue& log_queue,
                                                       port::JobQueue& database_queue);

class ReplicatedStore final : public Store,
                              private Membership,
                              private TransportEvents,
                              private port::TurnEnd,
                              private port::Alarm,
                              private AppendListener,
                              private FlushListener,
                              private SliceListener,
                              private Vault::Owner {
 public:
  struct Parts {
    std::string path;  // of the database
    std::unique_ptr<Writer> writer;
    std::unique_ptr<Reader> reader;
    std::unique_ptr<Log> log;
    Identity identity;
    StoreOptions options;
    Vault& vault;
    port::Clock& clock;
    port::Disk& disk;
    port::JobQueue& log_queue;
    port::JobQueue& database_queue;
  };
  explicit ReplicatedStore(Parts parts);
  ~ReplicatedStore() override;
  void keep_reserve() { static_cast<void>(reserve_.keep()); }  // before anybody is served
  Result<> start(const Applied& applied);  // reads the log; a single voter leads when it returns

  // For backups and recovery (reset.cc): the durable entries after the applied one, and applying
  // them without a quorum. The store is of no further use after that.
  Result<std::vector<raft::Entry>> unapplied_entries() const;
  Result<raft::EntryId> apply_unconfirmed(std::span<const raft::Entry> entries);

  void propose(Proposal proposal, Waiter& waiter) override;
  void forget(Waiter& waiter) override { proposer_.forget(waiter); }
  bool confirm(ReadWaiter& waiter, const ReadOptions& options) override;
  raft::Term leading_term() const override;
  bool may_serve_cached() const override;
  uint64_t delivered_version() const override { return state_.delivered(); }
  uint64_t snapshots_installed() const override { return snapshots_installed_; }
  void forget(ReadWaiter& waiter) override { reads_.forget(waiter); }
  Membership& membership() override { return *this; }
  bool vouch(std::string_view node) override;
  Result<std::unique_ptr<SnapshotSource>> backup() override;
  Result<> close() override;
  Figures figures() const override;

  Result<api::ObjectRef> find(const api::Kind& kind,
                              std::string_view ns,
                              std::string_view name) const override {
    return state_.find(kind, ns, name);
  }
  Result<std::unique_ptr<Rows>> rows(const std::string& prefix,
                                     const std::string& after,
                                     uint64_t at) const override {
    return state_.rows(prefix, after, at);
  }
  Result<uint64_t> count(const std::string& prefix, const std::string& after) const override {
    return state_.count(prefix, after);
  }
  void subscribe(api::Feed& feed) override { state_.subscribe(feed); }
  void unsubscribe(api::Feed& feed) override { state_.unsubscribe(feed); }
  Result<Position> position_after(uint64_t version, std::string prefix) const override {
    return state_.position_after(version, std::move(prefix));
  }
  RingRead read(Position& position, api::Change& change) const override {
    return state_.read(position, change);
  }
  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override;
  bool lacks(const api::Kind& kind, std::string_view ns, std::string_view name) const override {
    const Result<api::ObjectRef> found = state_.find(kind, ns, name);
    return found && !*found;
  }
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override {
    state_.list(kind, ns, visitor);
  }
  void list_after(const api::Kind& kind,
                  const std::string& after,
                  api::Visitor& visitor) const override {
    state_.list_after(kind, after, visitor);
  }
  void list_owned_by(std::string_view uid, api::Visitor& visitor) const override {
    state_.list_owned_by(uid, visitor);
  }
  uint64_t version() const override { return state_.applied(); }

 private:
  class InstallJob;
  struct IncomingSnapshot;

  // --- Membership (members.cc)
  uint64_t cluster() const override { return parts_.identity.cluster; }
  const std::vector<Member>& members() const override { return roster_.members(); }
  Standing standing() const override;
  void listen(StandingListener& listener) override { desk_.listen(listener); }
  void unlisten(StandingListener& listener) override { desk_.unlisten(listener); }
  void put_member(Member member, MembershipWaiter& waiter) override;
  void promote(raft::NodeId id, MembershipWaiter& waiter) override;
  void remove(raft::NodeId id, MembershipWaiter& waiter) override;
  void transfer(raft::NodeId to, MembershipWaiter& waiter) override;
  void forget(MembershipWaiter& waiter) override { desk_.forget(waiter); }
  void ask_for_change(MemberRequest request, MembershipWaiter& waiter);
  void take_change(MemberRequest request);
  bool knows_who_is_there() const;
  Result<> check_quorum_stays(const MemberRequest& request, bool has_heir) const;
  Result<> propose_change(const MemberRequest& request);
  void apply_change(const raft::Entry& entry);
  Result<> apply_request(const raft::ConfChange& change, const MemberRequest& request);
  void roster_changed();
  bool can_bear_another_voter() const;
  bool keeps_up(const Member& member) const;
  const Member* caught_up() const;
  void promote_who_caught_up();
  void hand_over_if_unfit();
  void tell_standing();
  Duration patience() const;
  bool hears(raft::NodeId member) const;  // on the leader
  Error removal() const;

  // --- TransportEvents (peers.cc, install.cc)
  void on_message(raft::NodeId from, raft::Message message) override;
  void on_unreachable(raft::NodeId member) override;
  bool tell_leader(const Word& word);
  void hear(const Word& word);
  void on_absent(raft::NodeId member) override;
  void on_removed() override;
  void on_superseded(uint64_t later_cluster) override;  // fence.cc
  bool was_removed(raft::NodeId member) const override { return roster_.was_removed(member); }
  void replace_absent_leader();
  void keep_early(raft::Message message);
  void take_early();
  void on_snapshot_sent(raft::NodeId to, bool failed) override;
  Result<> on_snapshot_begin(raft::NodeId from, const raft::Message& message) override;
  Result<> on_snapshot_chunk(raft::NodeId from, std::string_view chunk) override;
  Result<> on_snapshot_end(raft::NodeId from, raft::Message message) override;
  void on_snapshot_broken(raft::NodeId from) override;
  bool is_writing_snapshot() const override;
  template <class Work>
  void write_snapshot(Work work);
  void discard_snapshot();
  void take_proposal(raft::Message message);
  void send_snapshot(raft::Message message);

  // --- keys for Secrets (sealing.cc)
  Result<> renew_key() override;
  Result<Chunk> stored_secrets(const std::string& after);
  Result<> open_vault();
  bool all_speak(Dialect dialect) const;
  void make_key();
  void seal_again();

  Result<> open_core();
  Result<> apply_committed();
  Result<> lead_alone();

  // --- ticks (ticks.cc)
  void on_tick();
  void on_slice_end() override;
  void arm_tick();
  void defer_ticks(raft::NodeId leader);
  bool waits_for_disk() const;
  bool stalled() const;
  void note_progress();
  void keep_heartbeat_interval(Mono now);

  // --- turns (consensus.cc)
  void on_turn_end() override;
  void on_alarm(port::Timer& timer) override;
  void expire_requests(Mono now);
  void release_reads();
  bool sole_voter() const;
  bool alone() const;  // nobody else, not even a learner
  bool leads() const { return core_->machine().role() == raft::Role::kLeader; }
  Stance stance() const;
  void propose_batch();
  void ask_reads();
  void give(raft::Input input);
  void pump();
  void handle(raft::Effects effects);
  void handle_message(raft::Message message);
  void handle_soft(const raft::SoftState& soft);
  void respond(std::vector<raft::Message> responses);
  void apply_waiting();
  bool may_apply(const raft::Entry& entry);
  void apply_entry(const raft::Entry& entry);
  void apply_normal(const raft::Entry& entry);
  void release_log();
  void fail_for_good(const Error& error);
  void give_up(std::string_view why);  // damage.cc
  bool stopped() const { return failed_ || gone_; }

  // --- AppendListener, FlushListener
  void on_stored(std::vector<raft::Message> responses) override;
  void on_install(const raft::Snapshot& snapshot) override;
  void on_commit_stored() override;
  void on_log_full() override;
  void on_growth_failed() override { flusher_.assume_full(); }
  void on_log_failed(Error error) override { fail_for_good(error); }
  raft::Index commit_to_record() const override { return sole_voter() ? 0 : last_applied_.index; }
  void on_flushed() override;
  void on_state_failed(Error error) override { fail_for_good(error); }
  Applied applied_now() override;
  void try_install();
  void on_installed(const Applied& applied, Result<> result);
  void finish_install();

  Parts parts_;
  Reserve reserve_;
  Reserve install_room_;
  std::shared_ptr<StreamPins> pins_ = std::make_shared<StreamPins>();
  Vault& vault_;
  StateMachine state_;
  Flusher flusher_;
  RaftLog raft_log_;
  Roster roster_;
  std::vector<std::string> former_addresses_;  // fence.h
  std::unique_ptr<raft::Core> core_;
  std::optional<Appender> appender_;  // once the log is recovered
  Proposer proposer_;
  ReadGate reads_;
  MemberDesk desk_;
  std::unique_ptr<port::Timer> tick_timer_;
  std::unique_ptr<port::Timer> lazy_timer_;
  std::unique_ptr<port::Timer> campaign_timer_;
  raft::NodeId absent_leader_ = raft::kNobody;
  raft::Term absent_term_ = 0;
  raft::EntryId last_applied_;
  Mono next_hand_over_;
  Mono next_scrub_;
  uint64_t damage_known_ = 0;  // rows met before the last one
  raft::NodeId handed_to_ = raft::kNobody;
  raft::Index last_change_ = 0;       // proposed by this leader
  uint32_t silent_ticks_ = 0;         // since a leader was heard of
  std::vector<raft::Message> early_;  // for the leader that this one is about to be
  size_t early_bytes_ = 0;
  std::map<raft::NodeId, Mono> heard_;  // by the leader
  Mono led_since_;
  std::vector<MemberRequest> undecided_;  // until the leader knows who is there
  Standing told_;                         // what the listeners know
  bool members_changed_ = false;
  std::shared_ptr<IncomingSnapshot> incoming_;
  std::optional<raft::Snapshot> installing_;
  std::deque<raft::Message> applying_;  // committed, in order
  size_t applied_in_first_ = 0;         // entries of the first one
  size_t applied_in_turn_ = 0;
  bool resumes_applying_ = false;  // The last turn reached its limit of entries.
  uint64_t entries_ = 0;
  uint64_t snapshots_installed_ = 0;
  // The end of the log that was found at the start: an earlier process may have applied all of it.
  raft::Index recovered_end_ = 0;
  Mono last_tick_;
  Mono tick_due_;
  uint32_t deferred_ticks_ = 0;        // that the timer waits for, beyond the one at tick_due_
  Mono leader_known_at_;               // at the last tick with a leader, or the start
  std::optional<Mono> blocked_since_;  // committed entries wait for this member's disk
  raft::Index commit_asked_ = 0;       // to be made durable
  raft::Index key_asked_ = 0;          // the entry of the last new key lies before it
  std::string sealed_to_;              // where seal_again() goes on; empty: at the start
  bool seals_again_ = false;           // there may be Secrets that the newest key did not seal
  raft::Term ignored_term_ = 0;        // its leader knows of entries that this member has lost
  bool found_unsealed_ = false;
  bool install_runs_ = false;
  bool finishing_install_ = false;  // The new state is in use; the feeds hear what changed.
  bool pumping_ = false;
  bool starting_ = false;
  bool failed_ = false;
  std::string damage_;  // why this member gave up
  bool closing_ = false;
  bool removed_ = false;        // from the members
  bool gone_ = false;           // being destroyed: nobody is told anything
  uint64_t superseded_by_ = 0;  // the ID of the later cluster
  port::JobHandle jobs_;
};

// Replaces a database file that cannot give space back by a copy that can (install.cc).
Result<> make_shrinkable(ReplicatedStore::Parts& parts);

}  // namespace coracle::store
