// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/snapshots.h"

#include <utility>

#include "base/log.h"
#include "store/disk/state_files.h"
#include "store/replication/snapshot_keys.h"

namespace coracle::store {

namespace {

constexpr size_t kStreamsMax = 2;

}  // namespace

// Jobs on the database's queue fill the other database file with it.
struct Snapshots::IncomingSnapshot {
  raft::NodeId from;
  Applied about;
  Vault vault;  // a copy, which the loop does not change

  // Only the loop uses these.
  size_t jobs = 0;
  Result<> outcome = {};
  bool has_chunks = false;
  bool is_finished = false;

  // Only the jobs use this. It is null after a failure.
  std::unique_ptr<RowLoader> loader = {};
};

class Snapshots::InstallJob : public port::Job {
 public:
  InstallJob(Snapshots& owner, Applied applied)
      : owner_(owner),
        path_(other_file(owner.parts_.path)),
        applied_(std::move(applied)),
        incoming_(std::move(owner.incoming_)) {}
  void run() override { result_ = install(); }
  void done() override { owner_.on_installed(applied_, std::move(result_)); }

 private:
  Result<> install() {
    StoreParts& parts = owner_.parts_;
    static_cast<void>(owner_.install_room_.release());
    const std::unique_ptr<RowLoader> loader = std::move(incoming_->loader);
    TRY(loader->seal(applied_, parts.identity));
    parts.writer.reset();
    TRY(make_current(parts.disk, path_));
    parts.writer = TRY(Writer::open(path_, parts.disk.sqlite_vfs()));
    return {};
  }

  Snapshots& owner_;
  std::string path_;
  Applied applied_;
  std::shared_ptr<IncomingSnapshot> incoming_;
  Result<> result_;
};

Snapshots::Snapshots(const Replica& replica, MemberChanges& members, EntryApplier& applier)
    : parts_(replica.parts),
      status_(replica.status),
      raft_(replica.raft),
      storage_(replica.storage),
      proposer_(replica.proposer),
      members_(members),
      applier_(applier),
      install_room_(parts_.disk, parts_.options.directory + kInstallRoomFile) {}

// Runs in the turn in which raft decided for it: the state is just what the message says.
void Snapshots::send_snapshot(raft::Message message) {
  const raft::NodeId to = message.to;
  Result<std::unique_ptr<RowStream>> stream =
      fail(Code::kUnavailable, "too many concurrent snapshot transfers");
  if (parts_.options.transport != nullptr && message.snapshot.index == raft_.applied().index &&
      storage_.pins()->streams < kStreamsMax) {
    stream = RowStream::open(parts_.path, parts_.disk.sqlite_vfs(), storage_.state().memtable(),
                             storage_.state().key_digest(), storage_.pins());
  }
  if (!stream) {
    LOG(kWarn, "store: cannot send a snapshot", kv("to", to), kv("error", stream.error().message));
    return raft_.give({.kind = raft::Input::Kind::kSnapshotDone, .node = to, .failed = true});
  }
  LOG(kInfo, "store: sending a snapshot", kv("to", to), kv("index", message.snapshot.index));
  parts_.options.transport->send_snapshot(
      std::move(message), prepend_keys(parts_.vault.export_keys(), std::move(*stream)));
}

void Snapshots::on_snapshot_sent(raft::NodeId to, bool failed) {
  if (status_.stopped()) return;
  LOG(kInfo, "store: snapshot transfer finished", kv("to", to),
      kv("failed", failed ? "yes" : "no"));
  raft_.give({.kind = raft::Input::Kind::kSnapshotDone, .node = to, .failed = failed});
  status_.schedule_turn();
}

// `work` receives the snapshot, and returns whether its file is finished.
template <class Work>
void Snapshots::write_snapshot(Work work) {
  struct Written {
    Result<bool> is_finished;
    bool lacks_key;
  };
  auto run = [snapshot = incoming_, write = std::move(work)] {
    Written written{write(*snapshot), snapshot->loader != nullptr && snapshot->loader->lacks_key};
    if (!written.is_finished) snapshot->loader.reset();
    return written;
  };
  const auto report = [this, snapshot = incoming_](const Written& written) {
    if (status_.is_destroyed() || snapshot != incoming_) return;
    snapshot->is_finished = written.is_finished && *written.is_finished;
    if (!written.is_finished && snapshot->outcome) snapshot->outcome = written.is_finished.error();
    if (written.lacks_key)
      raft_.give_up(written.is_finished.error().message);  // The others give it the keys.
    if (--snapshot->jobs == 0) parts_.options.transport->resume_snapshot();
  };
  ++incoming_->jobs;
  parts_.database_queue.submit(jobs_,
                               port::make_job(port::IfCancelled::kSkip, std::move(run), report));
}

bool Snapshots::is_writing_snapshot() const {
  return incoming_ != nullptr && incoming_->jobs > 0;
}

bool Snapshots::is_receiving_from(raft::NodeId member) const {
  return incoming_ != nullptr && member == incoming_->from && !installing_;
}

// It also removes the database that an installed snapshot has replaced. If that fails, the next
// start does it.
void Snapshots::discard_snapshot() {
  const auto discard = [this, snapshot = std::move(incoming_), path = other_file(parts_.path)] {
    if (snapshot != nullptr) snapshot->loader.reset();
    static_cast<void>(install_room_.release());
    return remove_database(parts_.disk, path);
  };
  parts_.database_queue.submit(
      port::make_job(port::IfCancelled::kRun, discard, [](const Result<>&) {}));
}

Result<> Snapshots::on_snapshot_begin(raft::NodeId from, const raft::Message& message) {
  if (status_.stopped() || status_.is_closing())
    return fail(Code::kUnavailable, "the store has stopped");
  // Raft may have accepted one whose installation has not begun. Its rows must stay in incoming_.
  if (installing_ || !raft_.machine().log().unstable().snapshot().empty())
    return fail(Code::kUnavailable, "another snapshot is being installed");
  if (message.from != from || message.snapshot.index <= raft_.applied().index)
    return fail(Code::kConflict, "the snapshot is older than the local state");
  if (incoming_ != nullptr) discard_snapshot();
  const Applied about{{message.snapshot.term, message.snapshot.index},
                      parts_.log->end(),
                      std::string(message.snapshot.data.view())};
  incoming_ = std::make_shared<IncomingSnapshot>(IncomingSnapshot{from, about, parts_.vault});
  write_snapshot([&disk = parts_.disk,
                  path = other_file(parts_.path)](IncomingSnapshot& snapshot) -> Result<bool> {
    TRY(remove_database(disk, path));
    snapshot.loader = TRY(RowLoader::open(path, disk.sqlite_vfs(), snapshot.vault));
    return false;
  });
  LOG(kInfo, "store: receiving a snapshot", kv("from", from), kv("index", message.snapshot.index));
  return {};
}

Result<> Snapshots::on_snapshot_chunk(raft::NodeId from, std::string_view chunk) {
  if (!is_receiving_from(from)) return fail(Code::kConflict, "no snapshot was announced");

  if (Result<> outcome = incoming_->outcome; !outcome) {
    discard_snapshot();
    return outcome;
  }
  const bool is_first = !std::exchange(incoming_->has_chunks, true);
  if (const auto keys = is_first ? keys_in(chunk) : std::nullopt) {
    incoming_->outcome = parts_.vault.import_keys(*keys);
    storage_.save_keys();
    write_snapshot([vault = parts_.vault](IncomingSnapshot& snapshot) -> Result<bool> {
      snapshot.vault = vault;
      return false;
    });
    return {};
  }
  write_snapshot([&room = install_room_, identity = parts_.identity,
                  bytes = std::string(chunk)](IncomingSnapshot& snapshot) -> Result<bool> {
    if (snapshot.loader == nullptr) return false;
    TRY(snapshot.loader->add(bytes));
    if (!snapshot.loader->is_complete()) return false;
    TRY(snapshot.loader->finish(snapshot.about, identity));
    if (!room.keep()) return fail(Code::kUnavailable, "not enough disk space for the snapshot");
    return true;
  });
  return {};
}

Result<> Snapshots::on_snapshot_end(raft::NodeId from, raft::Message message) {
  if (!is_receiving_from(from) || status_.stopped() || message.from != from)
    return fail(Code::kConflict, "no snapshot was announced");
  const raft::EntryId at{message.snapshot.term, message.snapshot.index};
  const std::optional<Roster> roster = Roster::decode(message.snapshot.data.view());
  Result<> whole = incoming_->outcome;
  if (whole) whole = parts_.vault.check_kept();
  if (whole && !incoming_->is_finished)
    whole = fail(Code::kCorrupt, "the snapshot stream is damaged");
  if (whole && !(at == incoming_->about.last))
    whole = fail(Code::kCorrupt, "the snapshot's index does not match its data");
  if (whole && (!roster || roster->cluster() != parts_.identity.cluster))
    whole = fail(Code::kForbidden, "the snapshot is from another cluster");
  if (!whole) {
    on_snapshot_broken(from);
    return whole;
  }
  raft_.give({.kind = raft::Input::Kind::kMessage, .message = std::move(message)});
  status_.schedule_turn();
  return {};
}

void Snapshots::on_snapshot_broken(raft::NodeId from) {
  if (!is_receiving_from(from)) return;
  discard_snapshot();
}

// Raft took it; the log rests.
void Snapshots::on_install(const raft::Snapshot& snapshot) {
  installing_ = snapshot;
  try_install();
}

void Snapshots::try_install() {
  if (!installing_ || stage_ != Stage::kIdle || storage_.flusher().busy() || applier_.is_paused() ||
      status_.stopped())
    return;
  const bool loaded = incoming_ != nullptr && incoming_->is_finished &&
                      incoming_->about.last == raft::EntryId{installing_->term, installing_->index};
  if (!loaded) return status_.fail_for_good(fail(Code::kInternal, "the snapshot has no data"));
  stage_ = Stage::kReplacing;
  storage_.pins()->generation++;
  parts_.log->jump(installing_->index);
  Applied applied{{installing_->term, installing_->index},
                  parts_.log->end(),
                  std::string(installing_->data.view())};
  parts_.database_queue.submit(std::make_unique<InstallJob>(*this, std::move(applied)));
}

void Snapshots::on_installed(const Applied& applied, Result<> result) {
  if (status_.is_destroyed()) return;
  storage_.state().deliver_changes();
  snapshots_installed_++;
  std::optional<Roster> roster = Roster::decode(applied.roster);
  if (result && !roster) result = fail(Code::kCorrupt, "the snapshot's member list is damaged");
  const std::string old = std::exchange(parts_.path, other_file(parts_.path));
  Result<std::unique_ptr<Reader>> old_rows = Reader::open(old, parts_.disk.sqlite_vfs());
  Memtable old_memory = storage_.state().memtable().copy();
  if (result) result = parts_.reader->reopen(parts_.path);
  if (result) result = storage_.state().start(applied.last.index);
  if (!result) return status_.fail_for_good(std::move(result).error());
  LOG(kInfo, "store: snapshot installed", kv("index", applied.last.index));
  raft_.restore(applied.last, std::move(*roster));
  members_.roster_changed();
  proposer_.reset();
  storage_.flusher().restart(applied);
  if (old_rows) storage_.state().begin_comparison(std::move(*old_rows), std::move(old_memory));
  ASSERT(stage_ == Stage::kReplacing);
  stage_ = Stage::kComparing;
  status_.schedule_turn();
}

// Raft learns that the snapshot is stored only after the last slice, so nothing is applied and no
// campaign starts meanwhile. Heartbeats are answered between the slices.
void Snapshots::finish_install() {
  if (stage_ != Stage::kComparing) return;
  storage_.state().continue_comparison();
  if (storage_.state().comparing()) return status_.schedule_turn();
  stage_ = Stage::kIdle;
  installing_.reset();
  discard_snapshot();
  storage_.appender()->install_ended();
  applier_.apply_waiting();
}

}  // namespace coracle::store
