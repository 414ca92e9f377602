// SPDX-License-Identifier: GPL-2.0-or-later
// A snapshot comes in and takes the place of the state. It fills a file of another name; the file
// `current` says which one counts, so the old state, with its WAL, stays until the new one is
// complete and durable. Readers go on in the old one until then.
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "port/jobs.h"
#include "store/replicated_store.h"
#include "store/replication/snapshot_keys.h"

namespace coracle::store {
namespace {

std::string other_file(const std::string& path) {
  const size_t name = path.rfind('/') + 1;
  return path.substr(0, name) +
         (path.substr(name) == kStateFiles[0] ? kStateFiles[1] : kStateFiles[0]);
}

Result<> make_current(port::Disk& disk, const std::string& path) {
  const size_t name = path.rfind('/') + 1;
  const std::string directory = path.substr(0, name - 1);
  {
    const std::unique_ptr<port::File> file = TRY(disk.open(path, port::OpenMode::kReadWrite));
    TRY(file->sync());
  }
  TRY(disk.sync_directory(directory));
  return disk.replace_file(directory + "/" + kCurrentFile, path.substr(name), 0600);
}

}  // namespace

// Without room for the copy the store works as before, and the next start tries again.
Result<> make_shrinkable(ReplicatedStore::Parts& parts) {
  if (parts.writer->can_shrink()) return {};
  const std::string copy = other_file(parts.path);
  if (const Result<> copied = parts.writer->copy_to(copy); !copied) {
    LOG(kWarn, "store: cannot convert the database; its file will not shrink",
        kv("error", copied.error().message));
    return remove_database(parts.disk, copy);
  }
  TRY(make_current(parts.disk, copy));
  parts.writer.reset();
  TRY(remove_database(parts.disk, std::exchange(parts.path, copy)));
  parts.writer = TRY(Writer::open(parts.path, parts.disk.sqlite_vfs()));
  return {};
}

// Jobs on the database's queue fill the other database file with it.
struct ReplicatedStore::IncomingSnapshot {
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

class ReplicatedStore::InstallJob : public port::Job {
 public:
  InstallJob(ReplicatedStore& store, Applied applied)
      : store_(store),
        path_(other_file(store.parts_.path)),
        applied_(std::move(applied)),
        incoming_(std::move(store.incoming_)) {}
  void run() override { result_ = install(); }
  void done() override { store_.on_installed(applied_, std::move(result_)); }

 private:
  Result<> install() {
    Parts& parts = store_.parts_;
    static_cast<void>(store_.install_room_.release());
    const std::unique_ptr<RowLoader> loader = std::move(incoming_->loader);
    TRY(loader->seal(applied_, parts.identity));
    parts.writer.reset();
    TRY(make_current(parts.disk, path_));
    parts.writer = TRY(Writer::open(path_, parts.disk.sqlite_vfs()));
    return {};
  }

  ReplicatedStore& store_;
  std::string path_;
  Applied applied_;
  std::shared_ptr<IncomingSnapshot> incoming_;
  Result<> result_;
};

// `work` receives the snapshot, and returns whether its file is finished.
template <class Work>
void ReplicatedStore::write_snapshot(Work work) {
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
    if (gone_ || snapshot != incoming_) return;
    snapshot->is_finished = written.is_finished && *written.is_finished;
    if (!written.is_finished && snapshot->outcome) snapshot->outcome = written.is_finished.error();
    if (written.lacks_key)
      give_up(written.is_finished.error().message);  // The others give it the keys.
    if (--snapshot->jobs == 0) parts_.options.transport->resume_snapshot();
  };
  ++incoming_->jobs;
  parts_.database_queue.submit(jobs_,
                               port::make_job(port::IfCancelled::kSkip, std::move(run), report));
}

bool ReplicatedStore::is_writing_snapshot() const {
  return incoming_ != nullptr && incoming_->jobs > 0;
}

// It also removes the database that an installed snapshot has replaced. If that fails, the next
// start does it.
void ReplicatedStore::discard_snapshot() {
  const auto discard = [this, snapshot = std::move(incoming_), path = other_file(parts_.path)] {
    if (snapshot != nullptr) snapshot->loader.reset();
    static_cast<void>(install_room_.release());
    return remove_database(parts_.disk, path);
  };
  parts_.database_queue.submit(
      port::make_job(port::IfCancelled::kRun, discard, [](const Result<>&) {}));
}

Result<> ReplicatedStore::on_snapshot_begin(raft::NodeId from, const raft::Message& message) {
  if (stopped() || closing_) return fail(Code::kUnavailable, "the store has stopped");
  // Raft may have accepted one whose installation has not begun. Its rows must stay in incoming_.
  if (installing_ || !core_->machine().log().unstable().snapshot().empty())
    return fail(Code::kUnavailable, "another snapshot is being installed");
  if (message.from != from || message.snapshot.index <= last_applied_.index)
    return fail(Code::kConflict, "the snapshot is older than the local state");
  if (incoming_ != nullptr) discard_snapshot();
  const Applied about{{message.snapshot.term, message.snapshot.index},
                      parts_.log->end(),
                      std::string(message.snapshot.data.view())};
  incoming_ = std::make_shared<IncomingSnapshot>(IncomingSnapshot{from, about, vault_});
  write_snapshot([&disk = parts_.disk,
                  path = other_file(parts_.path)](IncomingSnapshot& snapshot) -> Result<bool> {
    TRY(remove_database(disk, path));
    snapshot.loader = TRY(RowLoader::open(path, disk.sqlite_vfs(), snapshot.vault));
    return false;
  });
  LOG(kInfo, "store: receiving a snapshot", kv("from", from), kv("index", message.snapshot.index));
  return {};
}

Result<> ReplicatedStore::on_snapshot_chunk(raft::NodeId from, std::string_view chunk) {
  if (incoming_ == nullptr || from != incoming_->from || installing_)
    return fail(Code::kConflict, "no snapshot was announced");
  silent_ticks_ = 0;
  if (Result<> outcome = incoming_->outcome; !outcome) {
    discard_snapshot();
    return outcome;
  }
  const bool is_first = !std::exchange(incoming_->has_chunks, true);
  if (const auto keys = is_first ? keys_in(chunk) : std::nullopt) {
    incoming_->outcome = vault_.import_keys(*keys);
    vault_.keep(parts_.database_queue, jobs_);
    write_snapshot([vault = vault_](IncomingSnapshot& snapshot) -> Result<bool> {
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

Result<> ReplicatedStore::on_snapshot_end(raft::NodeId from, raft::Message message) {
  if (incoming_ == nullptr || from != incoming_->from || installing_ || stopped() ||
      message.from != from)
    return fail(Code::kConflict, "no snapshot was announced");
  const raft::EntryId at{message.snapshot.term, message.snapshot.index};
  const std::optional<Roster> roster = Roster::decode(message.snapshot.data.view());
  Result<> whole = incoming_->outcome;
  if (whole) whole = vault_.check_kept();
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
  give({.kind = raft::Input::Kind::kMessage, .message = std::move(message)});
  parts_.clock.at_turn_end(*this);
  return {};
}

void ReplicatedStore::on_snapshot_broken(raft::NodeId from) {
  if (incoming_ == nullptr || from != incoming_->from || installing_) return;
  discard_snapshot();
}

// Raft took it; the log rests.
void ReplicatedStore::on_install(const raft::Snapshot& snapshot) {
  installing_ = snapshot;
  try_install();
}

void ReplicatedStore::try_install() {
  if (!installing_ || install_runs_ || flusher_.busy() || resumes_applying_ || stopped()) return;
  const bool loaded = incoming_ != nullptr && incoming_->is_finished &&
                      incoming_->about.last == raft::EntryId{installing_->term, installing_->index};
  if (!loaded) return fail_for_good(fail(Code::kInternal, "the snapshot has no data"));
  install_runs_ = true;
  pins_->generation++;
  parts_.log->jump(installing_->index);
  Applied applied{{installing_->term, installing_->index},
                  parts_.log->end(),
                  std::string(installing_->data.view())};
  parts_.database_queue.submit(std::make_unique<InstallJob>(*this, std::move(applied)));
}

void ReplicatedStore::on_installed(const Applied& applied, Result<> result) {
  if (gone_) return;
  state_.deliver_changes();
  snapshots_installed_++;
  std::optional<Roster> roster = Roster::decode(applied.roster);
  if (result && !roster) result = fail(Code::kCorrupt, "the snapshot's member list is damaged");
  const std::string old = std::exchange(parts_.path, other_file(parts_.path));
  Result<std::unique_ptr<Reader>> old_rows = Reader::open(old, parts_.disk.sqlite_vfs());
  Memtable old_memory = state_.memtable().copy();
  if (result) result = parts_.reader->reopen(parts_.path);
  if (result) result = state_.start(applied.last.index);
  if (!result) return fail_for_good(std::move(result).error());
  LOG(kInfo, "store: snapshot installed", kv("index", applied.last.index));
  last_applied_ = applied.last;
  roster_ = std::move(*roster);
  raft_log_.jump(applied.last);
  raft_log_.applied(applied.last);
  roster_changed();
  proposer_.reset();
  flusher_.restart(applied);
  if (old_rows) state_.begin_comparison(std::move(*old_rows), std::move(old_memory));
  finishing_install_ = true;
  parts_.clock.at_turn_end(*this);
}

// Raft learns that the snapshot is stored only after the last slice, so nothing is applied and no
// campaign starts meanwhile. Heartbeats are answered between the slices.
void ReplicatedStore::finish_install() {
  state_.continue_comparison();
  if (state_.comparing()) return parts_.clock.at_turn_end(*this);
  finishing_install_ = false;
  install_runs_ = false;
  installing_.reset();
  discard_snapshot();
  appender_->install_ended();
  apply_waiting();
}

}  // namespace coracle::store
