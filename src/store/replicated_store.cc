// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replicated_store.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "base/tooth.h"
#include "store/backup/backup.h"
#include "store/disk/rebuild.h"
#include "store/unavailable.h"

namespace coracle::store {

namespace {

uint64_t mixed(uint64_t value) {
  value += 0x9e3779b97f4a7c15u;
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9u;
  value = (value ^ (value >> 27)) * 0x94d049bb133111ebu;
  return value ^ (value >> 31);
}

// Numbers of this life: rising, far from those of another one, and far from the top.
uint64_t first_number(uint64_t entropy) {
  return bites(Tooth::kNumbersReused) ? 1 : (mixed(entropy) >> 2) + 1;
}

}  // namespace

uint64_t cluster_id(uint64_t entropy) {
  return mixed(entropy) | 1;
}

ReplicatedStore::ReplicatedStore(StoreParts parts)
    : parts_(std::move(parts)),
      status_(parts_, *this),
      raft_(parts_, status_),
      storage_(parts_, *this, *this),
      proposer_(
          {parts_.clock, storage_.state(), storage_.flusher(), *parts_.log, storage_.appender()},
          {parts_.identity.member, first_number(parts_.options.entropy)}),
      followers_(replica()),
      report_(replica(), followers_),
      members_(replica(), followers_, report_),
      leader_health_(replica(), followers_),
      keys_(replica()),
      notices_(replica(), followers_, keys_),
      requests_(replica(), report_, first_number(parts_.options.entropy + 1)),
      applier_(replica(), followers_, members_, keys_),
      snapshots_(replica(), members_, applier_),
      ticker_(replica(), *this),
      inbox_(replica(), followers_, members_, notices_, snapshots_, ticker_) {}

// Jobs under way point here: they are waited for, but nobody hears of them.
ReplicatedStore::~ReplicatedStore() {
  status_.set_destroyed();
  if (parts_.options.transport != nullptr) parts_.options.transport->stop();
  parts_.log_queue.drain();
  parts_.database_queue.drain();
  storage_.pins()->generation++;
}

Result<> ReplicatedStore::start(const Applied& applied) {
  std::optional<Roster> roster = Roster::decode(applied.roster);
  if (!roster) return fail(Code::kCorrupt, "the member list in the database is damaged");

  parts_.vault.serve(notices_);
  TRY(keys_.open_vault());
  TRY(storage_.state().start(applied.last.index));
  TRY(raft_.open_core(applied, std::move(*roster), mixed(parts_.options.entropy + 2)));
  storage_.open_appender(raft_.log(), *this);
  const raft::Index found = raft_.log().last_index();
  recovered_end_ = found;

  TRY(apply_committed());
  if (raft_.sole_voter()) TRY(lead_alone());
  if (database_damage_) return *database_damage_;
  storage_.flusher().consider();
  if (!is_indexed()) status_.schedule_turn();
  LOG(kInfo, "store: opened", kv("member", parts_.identity.member),
      kv("applied", raft_.applied().index), kv("replayed", found - applied.last.index));
  if (parts_.options.transport == nullptr) return {};
  members_.read_former_addresses();
  parts_.options.transport->start(inbox_);
  members_.roster_changed();
  ticker_.arm_tick();
  return {};
}

// What is known to be committed, so that the configuration is at least the last one used here.
Result<> ReplicatedStore::apply_committed() {
  applier_.set_replaying(true);
  while (raft_.applied().index < raft_.machine().log().committed()) {
    const raft::Index before = raft_.applied().index;
    pump();
    stop_if_damaged();
    parts_.database_queue.drain();
    if (!status_.damage().empty()) return fail(Code::kCorrupt, status_.damage());
    if (status_.has_failed()) return fail(Code::kIo, "the disk failed");
    if (raft_.applied().index == before)
      return with_reason(
          fail(Code::kCorrupt, "the log is damaged: a committed entry cannot be read"),
          kLogDamaged);
  }
  applier_.set_replaying(false);
  return {};
}

// Nobody is served yet, so the loop may wait: everything in the log is committed by one more entry.
Result<> ReplicatedStore::lead_alone() {
  applier_.set_replaying(true);
  raft_.give({.kind = raft::Input::Kind::kCampaign});
  for (;;) {
    pump();
    stop_if_damaged();
    if (!status_.damage().empty()) return fail(Code::kCorrupt, status_.damage());
    if (status_.has_failed()) return fail(Code::kIo, "the disk failed");
    const bool all = raft_.applied().index == raft_.machine().log().last_index();
    const bool leads_all = raft_.stance() == Stance::kLeading && all;
    if (leads_all && !keys_.needs_first_key()) break;
    if (leads_all) keys_.make_key();  // before the first Secret
    if (storage_.flusher().full() && storage_.appender()->stuck())
      break;  // goes on when there is room again
    parts_.log_queue.drain();
    parts_.database_queue.drain();
  }
  parts_.database_queue.drain();  // The first Secrets key is on disk when the server starts.
  applier_.set_replaying(false);
  storage_.state().drop_fresh();
  report_.assume_reported();
  return {};
}

Result<raft::EntryId> ReplicatedStore::apply_unconfirmed(std::span<const raft::Entry> entries) {
  applier_.set_replaying(true);
  for (const raft::Entry& entry : entries) {
    if (status_.has_failed()) break;
    applier_.apply_entry(entry);
    storage_.state().drop_fresh();
    if (storage_.flusher().over()) storage_.flusher().consider();
    parts_.database_queue.drain();
  }
  parts_.database_queue.drain();
  stop_if_damaged();
  if (!status_.damage().empty()) return fail(Code::kCorrupt, status_.damage());
  storage_.flusher().flush_all();
  parts_.database_queue.drain();
  if (status_.has_failed()) return fail(Code::kIo, "cannot write the state: the disk failed");
  if (!storage_.state().memtable().clean())
    return fail(Code::kUnavailable, "cannot write the state: the disk is full");
  TRY(parts_.vault.check_kept());
  return raft_.applied();
}

Result<> ReplicatedStore::close() {
  stop_if_damaged();
  status_.set_closing();
  if (applier_.is_paused()) applier_.apply_waiting();
  const auto finished = [this] {
    const bool waits = raft_.sole_voter() && proposer_.in_flight() > 0;
    return proposer_.idle() && storage_.appender()->idle() && !waits;
  };
  for (int round = 0; !status_.has_failed() && !storage_.flusher().full() && !finished(); ++round) {
    if (!raft_.sole_voter() && round > 0) break;  // the others may take long, or never answer
    requests_.propose_batch();
    pump();
    parts_.log_queue.drain();
    parts_.database_queue.drain();
  }
  const Error closing = unavailable("the store is closing");
  if (!status_.has_failed())
    proposer_.end(closing, fail(Code::kTimeout, "the store closed before the outcome was known"));
  desk_.end(closing);
  requests_.end_reads(closing);
  if (parts_.options.transport != nullptr) parts_.options.transport->stop();
  proposer_.deliver_refusals();
  desk_.deliver();
  storage_.state().deliver_changes();
  parts_.database_queue.drain();
  if (!snapshots_.is_installing()) storage_.flusher().flush_all();
  parts_.database_queue.drain();
  if (status_.has_failed()) return fail(Code::kIo, "the disk failed");
  if (!storage_.state().memtable().clean())
    return fail(Code::kUnavailable, "the disk is full; the unflushed writes remain in the log");
  return {};
}

api::ObjectRef ReplicatedStore::get(const api::Kind& kind,
                                    std::string_view ns,
                                    std::string_view name) const {
  Result<api::ObjectRef> found = find(kind, ns, name);
  return found ? std::move(*found) : api::ObjectRef();
}

Store::Figures ReplicatedStore::figures() const {
  Figures figures;
  figures.applied = storage_.state().applied();
  figures.durable_applied = storage_.flusher().durable();
  figures.appends = storage_.appender()->appends();
  figures.entries = applier_.mutations();
  figures.log_bytes = parts_.log->bytes();
  figures.database_bytes = storage_.flusher().bytes_used();
  figures.database_capacity = storage_.flusher().capacity();
  figures.memory_bytes = storage_.state().memory_bytes();
  figures.index_bytes = storage_.state().relations().bytes();
  figures.most_indexed = storage_.state().relations().largest_kind();
  figures.damaged_rows = storage_.state().damaged_rows();
  figures.unreadable_key = storage_.state().unreadable_key();
  figures.rebuilt = parts_.was_rebuilt;
  figures.damaged_log = raft_.log().damaged();
  figures.read_only = status_.has_failed() || storage_.flusher().full();
  return figures;
}

Result<std::unique_ptr<SnapshotSource>> ReplicatedStore::backup() {
  if (snapshots_.is_installing())
    return fail(Code::kUnavailable, "the state is being replaced: try again");
  auto rows =
      TRY(RowStream::open(parts_.path, parts_.disk.sqlite_vfs(), storage_.state().memtable(),
                          storage_.state().key_digest(), storage_.pins()));
  std::vector<raft::Entry> entries = TRY(raft_.unapplied_entries());
  return make_backup({parts_.clock.wall(), parts_.identity.cluster, raft_.applied(),
                      raft_.roster().encode(), std::move(entries)},
                     std::move(rows));
}

raft::Term ReplicatedStore::leading_term() const {
  return raft_.stance() == Stance::kLeading ? raft_.machine().term() : 0;
}

// What an earlier process applied was committed, so a leader that cuts the log leaves it in place.
// A member that starts with nothing has replaced its store, or is new: it needs a snapshot first.
bool ReplicatedStore::may_serve_cached() const {
  if (bites(Tooth::kServesBeforeCaughtUp)) return true;
  const raft::Index needed = std::min(recovered_end_, raft_.machine().log().last_index());
  return !status_.is_removed() && !storage_.state().comparing() &&
         storage_.state().delivered() >= std::max<raft::Index>(needed, 1);
}

// Feeds come first: whoever hears of a refusal or a confirmed read relies on their indexes.
void ReplicatedStore::on_turn_end() {
  if (status_.is_destroyed()) return;
  if (!status_.has_failed()) snapshots_.finish_install();
  if (applier_.resume()) snapshots_.try_install();
  storage_.state().deliver_changes();
  requests_.deliver_answers();
  if (!status_.has_failed()) {
    requests_.release_reads();
    inbox_.take_early();
  }
  notices_.maintain_after_heartbeat();
  stop_if_damaged();
  if (!status_.has_failed()) {
    requests_.propose_batch();
    requests_.ask_reads();
    pump();
    keys_.seal_again();
  }
  storage_.state().deliver_changes();
  requests_.release_reads();
  report_.tell_standing();
  ticker_.arm_tick();
  applier_.end_turn();
  storage_.state().continue_indexing();
  if (!is_indexed() || applier_.is_paused() || proposer_.has_refusals() || desk_.has_answers() ||
      storage_.state().has_fresh())
    status_.schedule_turn();
}

// The caller is in the middle of a read, so the rest waits for the end of the turn.
void ReplicatedStore::on_database_damaged(const Error& finding) {
  if (database_damage_) return;
  database_damage_ = finding;
  storage_.flusher().stop();
  status_.schedule_turn();
}

// This comes before the proposals of the turn, which may rest on the read that has failed.
void ReplicatedStore::stop_if_damaged() {
  if (!database_damage_ || status_.has_failed()) return;
  const auto mark = [&disk = parts_.disk, directory = parts_.options.directory,
                     finding = database_damage_->message] {
    return request_repair(directory, finding, disk);
  };
  // Without the marker, the store finds the damage again.
  parts_.database_queue.submit(
      port::make_job(port::IfCancelled::kRun, mark, [](const Result<>&) {}));
  status_.fail_as_damaged(database_damage_->message);
}

void ReplicatedStore::on_state_failed(Error error) {
  if (!has_reason(error, kDatabaseDamaged)) return status_.fail_for_good(error);
  on_database_damaged(error);
  if (!status_.is_destroyed()) stop_if_damaged();
}

void ReplicatedStore::pump() {
  if (pumping_ || status_.stopped()) return;
  pumping_ = true;
  while (!status_.stopped() && raft_.core().has_effects())
    handle(raft_.core().take_effects());
  pumping_ = false;
  if (!status_.stopped()) storage_.appender()->start();
}

void ReplicatedStore::handle(raft::Effects effects) {
  if (effects.failure) {
    LOG(kError, "store: cannot read the log", kv("error", effects.failure->message));
    if (effects.failure->code == Code::kCorrupt && !applier_.is_replaying())
      raft_.give_up(join({"a committed entry cannot be read: ", effects.failure->message}));
  }
  if (effects.soft) handle_soft(*effects.soft);
  for (const raft::ReadState& read : effects.reads)
    requests_.on_read_index(read);
  for (raft::Message& message : effects.messages)
    handle_message(std::move(message));
}

void ReplicatedStore::handle_soft(const raft::SoftState& soft) {
  if (soft.role != raft::Role::kLeader) proposer_.lost_leadership();
  followers_.on_leader_changed();
  members_.on_leader_changed();
  keys_.on_leader_changed();
  ticker_.on_leader_changed();
  requests_.on_leader_changed();
  if (soft.leader != parts_.identity.member) desk_.leader_is(soft.leader);
  status_.schedule_turn();
}

void ReplicatedStore::handle_message(raft::Message message) {
  switch (message.type) {
    case raft::MessageType::kStorageAppend:
      return storage_.appender()->push(std::move(message));
    case raft::MessageType::kStorageApply:
      return applier_.add_committed(std::move(message));
    case raft::MessageType::kSnapshot:
      return snapshots_.send_snapshot(std::move(message));
    default:
      if (parts_.options.transport != nullptr) parts_.options.transport->send(std::move(message));
  }
}

void ReplicatedStore::on_time_passed(Mono now) {
  storage_.note_progress(applier_.has_backlog());
  requests_.expire_requests(now);
  notices_.report_full_disk();
  notices_.check_database();
}

void ReplicatedStore::on_leader_tick() {
  leader_health_.hand_over_if_unfit();
  if (raft_.stance() != Stance::kLeading) return;
  members_.decide_waiting();
  if (keys_.needs_first_key()) keys_.make_key();
}

void ReplicatedStore::on_stored(std::vector<raft::Message> responses) {
  if (status_.stopped()) return;
  raft_.respond(std::move(responses));
  pump();
  status_.schedule_turn();
}

void ReplicatedStore::on_commit_stored() {
  if (status_.stopped()) return;
  applier_.apply_waiting();
  pump();
  status_.schedule_turn();
}

// A ring that is full of what was never applied can only grow.
void ReplicatedStore::on_log_full() {
  storage_.flusher().consider();
  const bool all_durable = storage_.flusher().durable() >= raft_.applied().index;
  if (!storage_.flusher().busy() && !storage_.flusher().full() && all_durable)
    storage_.appender()->grow();
}

void ReplicatedStore::on_flushed() {
  if (status_.is_destroyed()) return;
  storage_.note_progress(false);
  storage_.save_keys();
  snapshots_.try_install();
  if (status_.stopped()) return;
  applier_.apply_waiting();
  status_.schedule_turn();
}

Applied ReplicatedStore::applied_now() {
  return {raft_.applied(), parts_.log->point_for(raft_.applied().index), raft_.roster().encode()};
}

std::string ReplicatedStore::keys_witness() {
  return storage_.state().key_digest().witness(raft_.applied().index);
}

}  // namespace coracle::store
