// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/flusher.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/metrics.h"
#include "base/tooth.h"
#include "port/jobs.h"

namespace coracle::store {
namespace {

constexpr Duration kCheckpointRetry = milliseconds(10);
constexpr size_t kStuckFactor = 4;
// The log has every row, so that some may stay in memory longer than limits::kMemtableAgeMax: signs
// of life, which an idle cluster would otherwise write a second time, and few rows, which cost
// SQLite as many pages as many do.
constexpr Duration kLazyAgeMax = minutes(6 * 60);
constexpr Duration kFewAgeMax = minutes(10);
constexpr size_t kFewRows = 32;
constexpr Duration kFreedAgeMax = milliseconds(500);  // of deletions in a store that is full
constexpr Duration kShrinkPause = milliseconds(50);

constinit metrics::Family flush_durations({metrics::Endpoint::kServer, metrics::Type::kHistogram,
                                           "etcd_disk_backend_commit_duration_seconds",
                                           "Time to write a batch of changes to SQLite."});

uint64_t capacity_of(const Writer& writer, port::Disk& disk, const StoreOptions& options) {
  const Result<port::Space> space = disk.space(options.directory);
  if (!space) return options.bytes_max;
  return std::min(options.bytes_max, writer.bytes_used() + writer.bytes_free() + space->available);
}

// A row that the index hides from its deletion would stay in the table, and return with a repair.
Result<> remove_row(Writer& writer, const std::string& key, const MemoryRow& deletion) {
  if (TRY(writer.remove(key)) || deletion.stored.create_rev == 0) return {};
  const std::optional<Applied> stored = TRY(writer.applied());
  const uint64_t index = stored ? stored->last.index : 0;
  if (deletion.stored.create_rev > index || deletion.mod_rev <= index) return {};
  return database_damaged("its index has lost the key " + key);
}

Result<> write_rows(Writer& writer, const Generation& generation) {
  for (const auto& [key, row] : generation.rows) {
    if (!row.stored.object) {
      TRY(remove_row(writer, key, row));
      continue;
    }
    RowFields fields;
    fields.key = key;
    fields.value = row.written();
    fields.create_rev = row.stored.create_rev;
    fields.mod_rev = row.mod_rev;
    fields.revisions = row.stored.revisions;
    fields.flags = row.has_owners ? kHasOwners : 0u;
    TRY(writer.put(fields));
  }
  return {};
}

Result<> write_transaction(Writer& writer, const Generation* generation, const Applied& applied) {
  TRY(writer.begin());
  if (generation != nullptr) TRY(write_rows(writer, *generation));
  return writer.commit(applied);
}

}  // namespace

FlushOutcome flush(Writer& writer,
                   const Generation* generation,
                   const Applied& applied,
                   Durability durability) {
  FlushOutcome outcome;
  const bool synced = durability == Durability::kWal;
  if (synced) outcome.result = writer.sync_commits(true);
  if (outcome.result && (generation != nullptr || durability != Durability::kLater)) {
    outcome.result = write_transaction(writer, generation, applied);
  }
  if (!outcome.result) {
    writer.roll_back();
    return outcome;
  }
  outcome.committed = true;
  outcome.durable = synced || bites(Tooth::kNoCheckpoint);
  if (synced) {
    outcome.result = writer.sync_commits(false);
  } else if (bites(Tooth::kNoCheckpoint)) {
    return outcome;
  } else if (durability == Durability::kCheckpoint || writer.wal_pages() >= kCheckpointPages) {
    Result<bool> complete = writer.checkpoint();
    outcome.durable = complete && *complete;
    if (!complete) outcome.result = std::move(complete).error();
  }
  writer.release_memory();
  return outcome;
}

// Holds what it writes; the loop leaves the generation alone meanwhile.
class Flusher::FlushJob : public port::Job {
 public:
  FlushJob(Flusher& owner, const Generation* generation, Applied applied, Durability durability)
      : owner_(owner),
        writer_(*owner.parts_.writer),
        reserve_(owner.parts_.reserve),
        generation_(generation),
        applied_(std::move(applied)),
        durability_(durability),
        pinned_(owner.parts_.pins->streams > 0) {}
  void run() override {
    outcome = flush(writer_, generation_, applied_, durability_);
    const bool full = !outcome.result && is_full(outcome.result.error());
    if (full && !outcome.committed) flush_on_full_disk();
    if (outcome.result && !pinned_)
      outcome.result = owner_.shrinker_.step(writer_, !reserve_.keep());
    tight = outcome.result ? !reserve_.keep() : is_full(outcome.result.error());
    shrinks = owner_.shrinker_.wanted(writer_, tight);
    bytes_used = writer_.bytes_used();
    capacity = capacity_of(writer_, owner_.parts_.disk, owner_.parts_.options);
  }
  void done() override {
    flush_durations.observe({}, owner_.parts_.clock.now() - began_);
    owner_.finish(*this);
  }
  const Applied& applied() const { return applied_; }

  FlushOutcome outcome;
  bool tight = false;    // no room, or only what was reserved
  bool shrinks = false;  // the file has more to give back
  uint64_t bytes_used = 0;
  uint64_t capacity = 0;
  bool pinned() const { return pinned_; }

 private:
  // After a checkpoint the WAL starts over in the room that it has.
  void flush_on_full_disk() {
    static_cast<void>(reserve_.release());
    const Result<bool> emptied = writer_.checkpoint();
    if (!emptied && !is_full(emptied.error())) {
      outcome.result = emptied.error();
      return;
    }
    if (!writer_.overwrite_deleted(false)) return;
    outcome = flush(writer_, generation_, applied_, durability_);
    static_cast<void>(writer_.overwrite_deleted(true));
  }

  Flusher& owner_;
  Writer& writer_;
  Reserve& reserve_;
  const Generation* generation_;
  Applied applied_;
  Durability durability_;
  Mono began_ = owner_.parts_.clock.now();
  bool pinned_;  // a snapshot or backup is being read: checkpoints cannot complete
};

Flusher::Flusher(const Parts& parts, FlushListener& listener)
    : parts_(parts),
      listener_(listener),
      timer_(parts.clock.timer(*this)) {
  note_size(parts.writer->bytes_used(), capacity_of(*parts.writer, parts.disk, parts.options));
}

void Flusher::note_size(uint64_t bytes_used, uint64_t capacity) {
  bytes_used_ = bytes_used;
  capacity_ = capacity;
  const bool nearly_full =
      Store::Figures{.database_bytes = bytes_used, .database_capacity = capacity}.nearly_full();
  if (nearly_full && !warned_) {
    LOG(kWarn, "store: the database is over 80 % full: delete objects, or raise its limit",
        kv("bytes", bytes_used), kv("capacity", capacity),
        kv("limit", capacity < bytes_max() ? "the disk" : "--max-store-size"));
  }
  warned_ = nearly_full;
}

bool Flusher::over() const {
  const Generation& young = parts_.memtable.young();
  // Rows that are deleted only in memory are still read by every list.
  return young.rows.size() >= limits::kMemtableRowsMax ||
         young.bytes + young.freed_bytes >= limits::kMemtableBytesMax;
}

bool Flusher::stuck() const {
  const Generation& young = parts_.memtable.young();
  return full_ && (young.rows.size() >= kStuckFactor * limits::kMemtableRowsMax ||
                   young.bytes >= kStuckFactor * limits::kMemtableBytesMax);
}

bool Flusher::log_is_low() const {
  const size_t free = parts_.log.free_segments();
  return free == 0 || (parts_.log.segments() > 2 && free == 1);
}

void Flusher::consider() {
  if (busy_ || failed_) return;
  if (frees_room()) flush_within(kFreedAgeMax);
  if (full_) return;
  const bool low = log_is_low() && durable_ < listener_.applied_now().last.index;
  if (low || over()) return start(low);
  if (!parts_.memtable.clean()) flush_within(patience());
}

bool Flusher::frees_room() const {
  const uint64_t freed = parts_.memtable.young().freed_bytes;
  if (parts_.memtable.old() != nullptr) return false;  // it is stuck behind a flush that failed
  return freed > 0 && (full_ || over_limit());
}

void Flusher::flush_within(Duration wait) {
  const Mono due = parts_.clock.now() + wait;
  if (!timer_->armed() || due < due_) timer_->arm(due_ = due);
}

Duration Flusher::patience() const {
  const Generation& young = parts_.memtable.young();
  if (parts_.memtable.old() != nullptr) return limits::kMemtableAgeMax;
  if (young.only_lazy) return kLazyAgeMax;
  return young.rows.size() < kFewRows ? kFewAgeMax : limits::kMemtableAgeMax;
}

void Flusher::on_alarm(port::Timer&) {
  if (!busy_ && !failed_) start(log_is_low());
}

void Flusher::assume_full() {
  full_ = true;
  timer_->arm(due_ = parts_.clock.now() + kFullRetry);
}

void Flusher::flush_all() {
  if (!busy_ && !failed_) start(true);
}

// The first flush after opening is durable, too: what was found may not have been synced yet.
void Flusher::start(bool durably) {
  Memtable& memtable = parts_.memtable;
  timer_->disarm();
  busy_ = true;
  if (memtable.old() == nullptr) {
    old_applied_ = listener_.applied_now();
    old_applied_.keys_witness = listener_.keys_witness();
    if (!memtable.young().rows.empty()) memtable.age();
  }
  Durability durability = Durability::kLater;
  if (durably || durable_ == 0)
    durability = parts_.pins->streams > 0 ? Durability::kWal : Durability::kCheckpoint;
  parts_.job_queue.submit(
      std::make_unique<FlushJob>(*this, memtable.old(), old_applied_, durability));
}

void Flusher::restart(const Applied& applied) {
  ASSERT(!busy_);
  timer_->disarm();
  full_ = false;
  durable_ = applied.last.index;
  note_size(parts_.writer->bytes_used(), capacity_of(*parts_.writer, parts_.disk, parts_.options));
  parts_.log.set_durable(durable_, applied.point);
}

void Flusher::finish(const FlushJob& job) {
  busy_ = false;
  note_size(job.bytes_used, job.capacity);
  if (job.outcome.committed) parts_.memtable.drop_old();
  if (job.outcome.durable) {
    durable_ = job.applied().last.index;
    parts_.log.set_durable(durable_, job.applied().point);
  }
  const bool was_full = full_;
  full_ = job.tight;
  if (!job.outcome.result && !full_) {
    failed_ = true;
    return listener_.on_state_failed(job.outcome.result.error());
  }
  if (full_ != was_full) {
    if (full_) LOG(kError, "store: disk full, only deletions are accepted");
    if (!full_) LOG(kInfo, "store: disk space is available again; writes are accepted");
  }
  if (full_) {
    timer_->arm(due_ = parts_.clock.now() + kFullRetry);
  } else if (log_is_low() && !job.outcome.durable) {
    timer_->arm(due_ = parts_.clock.now() + kCheckpointRetry);
  } else {
    consider();
  }
  if (job.shrinks && !busy_)
    flush_within(job.pinned() || !job.outcome.result ? kFullRetry : kShrinkPause);
  listener_.on_flushed();
}

}  // namespace coracle::store
