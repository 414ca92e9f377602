// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/round.h"

#include "backup/controller/claim_backup.h"
#include "backup/controller/state_backup.h"
#include "backup/repository/lost_snapshots.h"

namespace coracle::backup {
namespace {

constexpr Duration kUrgentTaskPoll = seconds(1);
constexpr size_t kShortListSnapshots = 24;
constexpr Duration kRelistAfter = minutes(24 * 60);

class Round final : Interlude {
 public:
  Round(const RepositoryContext& context,
        const store::Vault& vault,
        const RoundOptions& options,
        RoundListener& host)
      : context_(context),
        host_(host),
        catalog_(context, vault),
        housekeeping_{options.cluster, options.retention, options.is_metered} {}

  Result<HousekeepingReport> run(HousekeepingMemory& memory);

 private:
  Result<> run_urgent_tasks() override;
  Result<> run_task(const Task& task);
  Result<> load_catalog(HousekeepingMemory& memory);
  Result<> open_writer();
  Result<Backup> delete_backup(const Task& task);
  Result<> report(TaskResult result);

  const RepositoryContext& context_;
  RoundListener& host_;
  Catalog catalog_;
  HousekeepingOptions housekeeping_;
  std::optional<SnapshotWriter> writer_;
  Mono polled_at_;
};

// A listing costs traffic for each backup in it. A long one is repeated only when it has grown by a
// quarter, or once a day. A round that fails forgets it.
Result<> Round::load_catalog(HousekeepingMemory& memory) {
  const Mono now = context_.job.now();
  std::vector<Id> known = std::exchange(memory.snapshots, {});
  if (!housekeeping_.is_metered || known.size() <= kShortListSnapshots ||
      known.size() > memory.listed_snapshots + memory.listed_snapshots / 4 ||
      now - memory.listed_at > kRelistAfter)
    known.clear();
  housekeeping_.has_listed_snapshots = known.empty();
  if (housekeeping_.has_listed_snapshots) memory.listed_at = now;
  return catalog_.load(memory.settled, known);
}

// After a failed upload the index in memory has packs that no file lists, so it is read again.
Result<> Round::open_writer() {
  if (writer_ && writer_->blobs().state()) return {};
  Result<> opened = writer_.emplace(catalog_, housekeeping_.cluster).open();
  if (!opened) writer_.reset();
  return opened;
}

Result<> Round::report(TaskResult result) {
  housekeeping_.uploaded_bytes += result.uploaded_bytes;
  if (!result.backup && !is_transient(result.backup.error()) && result.uploaded_bytes > 0)
    housekeeping_.has_lasting_failure = true;
  if (result.backup) result.url = context_.store.url_of(result.backup->path);
  return host_.report(result);
}

Result<Backup> Round::delete_backup(const Task& task) {
  TRY(catalog_.load_all_parts());
  Backup backup = TRY(catalog_.find(task.backup_id));
  if (!task.is_forced && catalog_.series(backup.series).size() == 1)
    return fail(Code::kConflict, join({backup.id, " is the only backup of ",
                                       series_title(backup.series), "; use --force to delete it"}));
  TRY(catalog_.remove(backup));
  housekeeping_.deleted.push_back(backup);
  return backup;
}

Result<> Round::run_task(const Task& task) {
  if (task.kind == Task::Kind::kDelete) return report({{}, delete_backup(task)});
  if (task.kind == Task::Kind::kClaims) {
    for (TaskResult& result : back_up_claims(task, *writer_, host_, *this))
      TRY(report(std::move(result)));
    return {};
  }
  const uint64_t before = writer_->blobs().added_bytes();
  Result<Backup> backup = back_up_state(*writer_, host_);
  return report(
      {std::string(kStateSeries), std::move(backup), {}, writer_->blobs().added_bytes() - before});
}

Result<> Round::run_urgent_tasks() {
  if (context_.job.now() - polled_at_ < kUrgentTaskPoll) return {};
  if (const std::optional<Task> task = TRY(host_.next_task(true))) TRY(run_task(*task));
  polled_at_ = context_.job.now();
  return {};
}

Result<HousekeepingReport> Round::run(HousekeepingMemory& memory) {
  TRY(load_catalog(memory));
  TRY(host_.report_catalog(catalog_));
  Catalog::Generation& current = catalog_.current();
  housekeeping_.lost_snapshots =
      TRY(check_for_lost_snapshots(current.repository, !current.snapshots.empty()));
  TRY(open_writer());
  while (const std::optional<Task> task = TRY(host_.next_task(false))) {
    polled_at_ = context_.job.now();
    TRY(run_task(*task));
    TRY(open_writer());
  }
  housekeeping_.has_unfinished_backup = TRY(host_.has_unfinished_backup());
  housekeeping_.accepted_shrinks = TRY(host_.read_accepted_shrinks());
  HousekeepingReport done = keep_house(catalog_, writer_->index(), housekeeping_, memory);
  if (housekeeping_.has_listed_snapshots) memory.listed_snapshots = memory.snapshots.size();
  return done;
}

}  // namespace

Result<HousekeepingReport> run_round(const RepositoryContext& context,
                                     const store::Vault& vault,
                                     const RoundOptions& options,
                                     RoundListener& host,
                                     HousekeepingMemory& memory) {
  return Round(context, vault, options, host).run(memory);
}

}  // namespace coracle::backup
