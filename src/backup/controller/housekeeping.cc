// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/housekeeping.h"

#include "backup/api/claim_settings.h"
#include "backup/controller/task.h"
#include "backup/parts/backup_objects.h"
#include "backup/repository/prune.h"
#include "backup/repository/reader_lease.h"
#include "backup/repository/sample.h"
#include "base/log.h"

namespace coracle::backup {
namespace {

// Pruning reads all trees, so a large repository is pruned once a day.
constexpr uint64_t kSmallRepositoryBlobs = 20'000;
constexpr Duration kLargePruneInterval = minutes(24 * 60);
constexpr uint64_t kJsonSampleBytes = 6 * 1024;
constexpr uint64_t kAccessCheckRounds = 8;
constexpr size_t kRemovedTreesMax = 100;
constexpr uint64_t kRepackBytesMin = 256 * 1024;

class Housekeeper {
 public:
  Housekeeper(Catalog& catalog,
              Index& index,
              const HousekeepingOptions& options,
              HousekeepingMemory& memory)
      : catalog_(catalog),
        index_(index),
        options_(options),
        memory_(memory),
        current_(catalog.current()),
        removed_(options.deleted) {}

  HousekeepingReport run();

 private:
  Result<> expire(const Backup& newest);
  Result<> sample();
  Result<> remove_orphans(std::span<const ObjectEntry> orphans);
  Result<> check_json_files();
  Result<bool> has_readers(Repository& repository);
  Result<> clean_cache();
  Result<> prune_current();
  Result<> tidy_former(Catalog::Generation& former);
  Result<> warn_of_damage();
  PruneOptions prune_options(const Catalog::Generation& generation) const;
  bool may_delete() const { return options_.retention.last > 0 && !report_.may_not_delete; }
  // On a disk of its own, what a failed backup has written may take the room of all others.
  bool frees_leftovers() const { return !options_.is_metered && options_.has_lasting_failure; }
  void note(Result<> outcome, std::string_view what);

  Catalog& catalog_;
  Index& index_;
  const HousekeepingOptions& options_;
  HousekeepingMemory& memory_;
  Catalog::Generation& current_;
  std::vector<Backup> removed_;
  std::map<std::string, bool> has_readers_;  // by the URL of a repository
  bool is_index_incomplete_ = false;
  HousekeepingReport report_;
};

// A failure of the link, or a lock of restic, only puts the work off.
void Housekeeper::note(Result<> outcome, std::string_view what) {
  if (outcome) return;
  const bool may_pass = is_transient(outcome.error());
  const std::string message = std::move(outcome).error().with(what).message;
  if (may_pass)
    LOG(kWarn, "backup: housekeeping is put off", kv("error", message));
  else if (report_.problem.empty())
    report_.problem = message;
}

Result<bool> Housekeeper::has_readers(Repository& repository) {
  const auto known = has_readers_.find(repository.url());
  return known != has_readers_.end()
             ? known->second
             : (has_readers_[repository.url()] = TRY(ReaderLease::is_any_held(repository)));
}

Result<> Housekeeper::expire(const Backup& newest) {
  if (memory_.may_have_parts) memory_.may_have_parts = TRY(catalog_.has_parts());
  if (memory_.may_have_parts) TRY(catalog_.load_parts(newest.series));
  std::vector<Backup> own;
  std::ranges::copy_if(catalog_.series(newest.series), std::back_inserter(own),
                       [&](const Backup& each) { return each.owner == newest.owner; });
  const auto accepted = options_.accepted_shrinks.find(newest.series);
  for (Backup& backup : own)
    backup.may_shrink =
        accepted != options_.accepted_shrinks.end() && backup.time <= accepted->second;
  if (const Backup* larger = last_before_shrinking(own))
    report_.warnings.emplace_back(
        newest.series,
        join({"the backup ", describe(newest), " of ", series_title(newest.series), " ",
              shrinking_cause(newest, *larger), " ", describe(*larger),
              ", which is kept; check that the claim's disk is mounted. If the change "
              "was on purpose, annotate the claim with ",
              kAcceptShrinkAnnotation, "=", rfc3339(larger->time)}));
  if (!may_delete() || !options_.has_listed_snapshots) return {};
  for (const Backup& backup : expired_backups(own, options_.retention)) {
    if (TRY(has_readers(
            (backup.is_in_repository() ? catalog_.generation_of(backup) : current_).repository)))
      return {};
    Result<> removed = catalog_.remove(backup);
    report_.may_not_delete = !removed && removed.error().code == Code::kForbidden;
    if (!removed) return report_.may_not_delete ? Result<>() : removed;
    removed_.push_back(backup);
  }
  if (memory_.may_have_parts && !memory_.has_removed_headless_parts)
    static_cast<void>(remove_headless_parts(catalog_.context().store, newest.series, newest.owner));
  return {};
}

Result<> Housekeeper::sample() {
  std::vector<ObjectEntry> orphans;
  Result<> checked = check_sample(current_.repository, index_,
                                  {catalog_.context().job.random().next(), options_.uploaded_bytes,
                                   options_.is_metered, &orphans});
  report_.has_found_damage = !checked && checked.error().code == Code::kCorrupt;
  return checked ? remove_orphans(orphans) : checked;
}

// That no index file lists a pack does not prove that no backup needs it.
Result<> Housekeeper::remove_orphans(std::span<const ObjectEntry> orphans) {
  Repository& repository = current_.repository;
  if (orphans.empty() || !options_.has_listed_snapshots || !index_.damage().empty() ||
      !catalog_.damage().empty() || !options_.lost_snapshots.empty())
    return {};
  is_index_incomplete_ = !TRY(is_index_complete(repository, index_, current_.snapshots));
  if (is_index_incomplete_) {
    report_.warnings.emplace_back("", join({"the index of ", repository.url(),
                                            " lacks data of earlier backups; ", kIndexRemedy}));
    return {};
  }
  // Another program may have written an index file since this round began.
  const auto is_loaded = [this](const Id& file) {
    return std::ranges::count(index_.files(), file, &IndexFile::id) > 0;
  };
  if (!std::ranges::all_of(TRY(repository.list(kIndexFolder)), is_loaded)) return {};
  TRY(repository.check_unlocked(Repository::Locks::kAny));
  ObjectStore& store = repository.store();
  for (const ObjectEntry& orphan : orphans) {
    const bool is_old = store.now() - orphan.modified.value_or(store.now()) >= kUnusedDataAge;
    if ((frees_leftovers() || (may_delete() && is_old)) && !store.remove(orphan.path)) break;
  }
  return {};
}

// Behind the uplink it checks a piece of one file, and the files that a command has found damaged.
Result<> Housekeeper::check_json_files() {
  Repository& repository = current_.repository;
  port::Random& random = catalog_.context().job.random();
  if (!options_.is_metered || !memory_.has_checked_access_files ||
      random.next() % kAccessCheckRounds == 0)
    TRY(repository.check_access_files());
  memory_.has_checked_access_files = true;
  const size_t indexes = index_.files().size();
  const bool samples_index = indexes > 0 && (current_.snapshots.empty() || random.next() % 2 == 0);
  const uint64_t chosen =
      samples_index ? random.next() % indexes
                    : indexes + random.next() % std::max<size_t>(current_.snapshots.size(), 1);
  for (size_t i = 0; i < indexes + current_.snapshots.size(); ++i) {
    const Id& id = i < indexes ? index_.files()[i].id : current_.snapshots[i - indexes];
    const bool is_marked = std::ranges::count(index_.damaged_files(), id) > 0;
    if (options_.is_metered && !is_marked && i != chosen) continue;
    TRY(check_json_file(repository, i < indexes ? kIndexFolder : kSnapshotFolder, id,
                        options_.is_metered && !is_marked ? kJsonSampleBytes : UINT32_MAX));
    if (is_marked)
      static_cast<void>(repository.store().remove(repository.path_of(kDamagedFolder, id)));
  }
  return {};
}

Result<> Housekeeper::warn_of_damage() {
  if (!catalog_.damage().empty()) report_.warnings.emplace_back("", catalog_.damage());
  if (!index_.damage().empty()) report_.warnings.emplace_back("", index_.damage());
  if (!options_.lost_snapshots.empty()) report_.warnings.emplace_back("", options_.lost_snapshots);
  if (const size_t count = TRY(index_.count_damaged_packs()); count > 0)
    report_.warnings.emplace_back(
        "", join({std::to_string(count), " files of ", current_.repository.url(),
                  " are damaged or missing. New backups do not rely on them, but older ones may; "
                  "check the storage, and test those with `coracle backup verify ID`"}));
  return {};
}

Result<> Housekeeper::clean_cache() {
  FileCache& cache = current_.repository.cache();
  for (const Id& id : cache.list()) {
    if (!std::ranges::binary_search(current_.snapshots, id, std::less<>()) &&
        std::ranges::count(index_.files(), id, &IndexFile::id) == 0 && !TRY(index_.find_pack(id)))
      cache.remove(id);
  }
  const RepositoryContext& context = catalog_.context();
  const Result<std::vector<std::string>> folders =
      context.scratch.disk.list(context.cache_directory);
  if (!folders) return {};
  for (const std::string& folder : *folders) {
    const auto is_open = [&](const Catalog::Generation& each) {
      return each.repository.key().folder_name() == folder;
    };
    if (folder.starts_with(kRepositoryPrefix) &&
        std::ranges::none_of(catalog_.generations(), is_open))
      TRY(context.scratch.disk.remove_tree(join({context.cache_directory, "/", folder})));
  }
  return {};
}

PruneOptions Housekeeper::prune_options(const Catalog::Generation& generation) const {
  PruneOptions options{
      .repack_bytes =
          options_.is_metered ? std::max(kRepackBytesMin, options_.uploaded_bytes / 3) : UINT64_MAX,
      .has_unfinished_backup = options_.has_unfinished_backup && &generation == &current_,
      .frees_new_packs = frees_leftovers()};
  for (const Backup& backup : removed_) {
    if (backup.generation == generation.number) options.removed_trees.push_back(backup.tree);
  }
  return options;
}

Result<> Housekeeper::prune_current() {
  PruneOptions options = prune_options(current_);
  std::vector<Id>& trees = memory_.removed_trees;
  trees.insert(trees.end(), options.removed_trees.begin(), options.removed_trees.end());
  if (report_.may_not_delete || !catalog_.damage().empty() || !index_.damage().empty()) return {};
  const Mono now = catalog_.context().job.now();
  const bool is_small = index_.blob_count() < kSmallRepositoryBlobs;
  const bool is_due = !memory_.last_prune || now - *memory_.last_prune >= kLargePruneInterval ||
                      trees.size() >= kRemovedTreesMax ||
                      (is_small && (!trees.empty() || TRY(index_.count_damaged_packs()) > 0));
  options.frees_space = options_.lost_snapshots.empty() &&
                        (!options_.deleted.empty() || frees_leftovers() ||
                         (may_delete() && is_due && options_.has_listed_snapshots));
  options.may_repack = !options.frees_space || !TRY(has_readers(current_.repository));
  options.removed_trees = trees;
  const Result<uint64_t> freed = prune(current_.repository, index_, current_.snapshots, options);
  report_.may_not_delete = !freed && freed.error().code == Code::kForbidden;
  if (!freed) return report_.may_not_delete ? Result<>() : freed.error();
  if (!options.frees_space) return {};
  memory_.last_prune = now;
  trees.clear();
  return {};
}

Result<> Housekeeper::tidy_former(Catalog::Generation& former) {
  if (current_.snapshots.empty() || !former.exists) return {};
  TRY(catalog_.mark_superseded(former));
  if (const PruneOptions options = prune_options(former);
      !options.removed_trees.empty() && catalog_.damage().empty()) {
    Index index(former.repository);
    TRY(index.load());
    TRY(prune(former.repository, index, former.snapshots, options));
  }
  const Backup* before = nullptr;
  for (const Backup& backup : catalog_.backups()) {
    if (backup.generation != former.number || backup.cluster != options_.cluster) continue;
    if (before != nullptr && before->series == backup.series && may_delete()) return {};
    before = &backup;
  }
  if (report_.warnings.empty()) memory_.settled.push_back(former.repository.key().folder_name());
  return {};
}

HousekeepingReport Housekeeper::run() {
  constexpr std::string_view kNotRemoved =
      "the newest backups are complete, but old ones were not removed";
  // Encrypted parts name no cluster, so they expire only behind a newer backup.
  const auto is_own = [this](const Backup& backup) { return backup.cluster == options_.cluster; };
  for (const Backup& newest : newest_of_each_owner(catalog_.backups(), is_own))
    note(expire(newest), kNotRemoved);
  memory_.has_removed_headless_parts = true;
  note(sample(), "a sample of the repository failed its check");
  note(check_json_files(), "cannot check the repository's index");
  note(warn_of_damage(), "cannot read the index");
  note(clean_cache(), "cannot clean the cache of backups");
  if (!report_.has_found_damage && !is_index_incomplete_) note(prune_current(), kNotRemoved);
  for (Catalog::Generation& generation : catalog_.generations()) {
    if (&generation != &current_) note(tidy_former(generation), kNotRemoved);
  }
  memory_.snapshots = report_.problem.empty() ? current_.snapshots : std::vector<Id>();
  return std::move(report_);
}

}  // namespace

HousekeepingReport keep_house(Catalog& catalog,
                              Index& index,
                              const HousekeepingOptions& options,
                              HousekeepingMemory& memory) {
  return Housekeeper(catalog, index, options, memory).run();
}

}  // namespace coracle::backup
