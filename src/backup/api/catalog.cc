// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/catalog.h"

#include "backup/parts/backup_name.h"
#include "backup/parts/backup_objects.h"
#include "backup/repository/snapshot.h"
#include "base/sort.h"
#include "pki/seal.h"

namespace coracle::backup {
namespace {

// It holds the repository's last number at that time. A cluster that was restored with the former
// key writes higher ones.
constexpr std::string_view kSupersededFile = "superseded";

}  // namespace

Backup Catalog::take(Generation& generation, const Id& id, const Snapshot& snapshot) {
  generation.last_number = std::max(generation.last_number, snapshot.number);
  return backups_.emplace_back(
      Backup{.series = snapshot.path,
             .path = generation.repository.path_of(kSnapshotFolder, id),
             .id = id.short_text(),
             .time = snapshot.time,
             .owner = backup_owner(snapshot.cluster, snapshot.uid),
             .cluster = snapshot.cluster,
             .key = generation.key,
             .generation = generation.number,
             .number = snapshot.number,
             .bytes = snapshot.bytes,
             .entries = snapshot.entries,
             .snapshot = id,
             .tree = snapshot.tree,
             .mount_depth = std::min(snapshot.mount_depth, kMountDepthMax)});
}

Result<> Catalog::load_generation(Generation& generation, std::span<const Id> known) {
  generation.exists = TRY(generation.repository.open());
  generation.snapshots = generation.exists && !known.empty()
                             ? std::vector(known.begin(), known.end())
                             : TRY(generation.repository.list(kSnapshotFolder));
  for (const Id& id : generation.snapshots) {
    const Result<Snapshot> snapshot = read_snapshot(generation.repository, id);
    if (snapshot && is_series(snapshot->path)) take(generation, id, *snapshot);
    if (snapshot || snapshot.error().code == Code::kNotFound) continue;
    if (snapshot.error().code != Code::kCorrupt) return snapshot.error();
    damage_ =
        snapshot.error().message + "; delete that file unless `coracle backup now` repairs it";
    generation.damaged_snapshots.push_back(id);
  }
  return {};
}

Result<> Catalog::load(std::span<const std::string> skipped, std::span<const Id> known) {
  folders_ = TRY(context_.store.list_names({}, kRepositoryPrefix));
  const std::string keys = vault_.export_keys();
  const std::vector<uint32_t> key_ids = vault_.key_ids();
  for (size_t i = 0; i < key_ids.size(); ++i) {
    const RepositoryKey key(
        std::string_view(keys).substr(i * pki::kSealKeyBytes, pki::kSealKeyBytes));
    const std::string folder = key.folder_name();
    const bool is_wanted =
        std::ranges::count(folders_, folder) > std::ranges::count(skipped, folder);
    if (!is_wanted && i + 1 < key_ids.size()) continue;
    Generation& generation = generations_.emplace_back(context_, key);
    generation.number = i + 1;
    generation.key = key_ids[key_ids.size() - 1 - i];
    TRY(load_generation(generation, i + 1 == key_ids.size() ? known : std::span<const Id>()));
  }
  sort_backups();
  return {};
}

Result<bool> Catalog::has_parts() {
  for (const std::string_view folder : {"state/", "claims/", "parts/"}) {
    if (has_parts_) break;
    if (!TRY(context_.store.list_page(folder, Listing::kChildren, {})).objects.empty())
      has_parts_ = true;
  }
  return *(has_parts_ = has_parts_.value_or(false));
}

bool Catalog::has_locked_backups() const {
  return !locked_parts_.empty() ||
         std::ssize(folders_) > std::ranges::count(generations_, true, &Generation::exists);
}

Result<> Catalog::load_parts(std::string_view series) {
  if (!TRY(has_parts()) || std::ranges::count(parts_series_, series) > 0) return {};
  parts_series_.emplace_back(series);
  const std::vector<uint32_t> key_ids = vault_.key_ids();
  for (const std::string& text : TRY(context_.store.list_names(join({series, "/"})))) {
    const std::optional<BackupName> name = BackupName::parse(text);
    if (!name) continue;
    Backup backup{.series = std::string(series),
                  .path = join({series, "/", text}),
                  .id = text.substr(text.rfind('-') + 1, 8),
                  .time = name->time,
                  .owner = name->owner,
                  .key = name->key,
                  .number = name->number};
    if (std::ranges::count(key_ids, name->key) == 0) {
      locked_parts_.push_back(std::move(backup));
      continue;
    }
    PartsReader reader(context_.store);
    Result<> opened = reader.open(backup.path, vault_);
    if (!opened && opened.error().code != Code::kCorrupt) return opened;
    backup.bytes = reader.size();
    backups_.push_back(std::move(backup));
  }
  sort_backups();
  return {};
}

Result<> Catalog::load_all_parts() {
  if (!TRY(has_parts())) return {};
  TRY(load_parts(kStateSeries));
  for (const std::string& ns : TRY(context_.store.list_names("claims/"))) {
    for (const std::string& claim : TRY(context_.store.list_names(claim_series(ns, {}))))
      TRY(load_parts(claim_series(ns, claim)));
  }
  return {};
}

// Encrypted parts are usually the oldest. But a site may have gone back to the release that writes
// them, and only the times order the two formats.
void Catalog::sort_backups() {
  sort(backups_, [](const Backup& a, const Backup& b) {
    return std::tie(a.series, a.generation, a.number, a.time) <
           std::tie(b.series, b.generation, b.number, b.time);
  });
  for (size_t start = backups_.size(); start-- > 0;) {
    for (size_t i = start; i + 1 < backups_.size(); ++i) {
      Backup& parts = backups_[i];
      Backup& next = backups_[i + 1];
      if (parts.is_in_repository() || !next.is_in_repository() || next.series != parts.series ||
          next.time >= parts.time)
        break;
      std::swap(parts, next);
    }
  }
}

Catalog::Generation& Catalog::generation_of(const Backup& backup) {
  return *std::ranges::find(generations_, backup.generation, &Generation::number);
}

std::span<const Backup> Catalog::series(std::string_view name) const {
  const auto first = std::ranges::partition_point(
      backups_, [&](const Backup& each) { return each.series < name; });
  return {first, std::find_if(first, backups_.end(),
                              [&](const Backup& each) { return each.series != name; })};
}

Result<Backup> Catalog::find(std::string_view id_or_path) const {
  const auto matches = [&](const Backup& backup) {
    return backup.path == id_or_path || backup.id == id_or_path ||
           (backup.is_in_repository() && backup.snapshot.text().starts_with(id_or_path));
  };
  const auto count = std::ranges::count_if(backups_, matches);
  if (count == 1) return *std::ranges::find_if(backups_, matches);
  if (count > 1)
    return fail(Code::kConflict,
                join({"several backups have the ID ", id_or_path, "; give more digits"}));
  return fail(Code::kNotFound,
              join({context_.store.url_of({}), " has no backup ", id_or_path,
                    " that the keys in secrets.key open", damage_.empty() ? "" : "; ", damage_}));
}

Result<Backup> Catalog::find_default(std::string_view name) {
  TRY(load_parts(name));
  const std::span<const Backup> backups = series(name);
  const std::string url = context_.store.url_of({});
  if (backups.empty()) {
    if (has_locked_backups())
      return fail(Code::kConflict,
                  join({"cannot decrypt any backup of ", series_title(name), " in ", url,
                        ": give the cluster's secrets.key with --secrets-key"}));
    return fail(Code::kNotFound, join({"there is no backup of ", series_title(name), " in ", url,
                                       damage_.empty() ? "" : "; ", damage_}));
  }
  const Backup& newest = backups.back();
  bool is_outdated = std::ranges::any_of(locked_parts_, [&](const Backup& each) {
    return each.series == name && each.owner == newest.owner && !newest.is_in_repository() &&
           each.number > newest.number;
  });
  if (Repository& repository = current().repository; repository.has_entry(kSupersededFile)) {
    const std::string text =
        TRY(context_.store.get_small(repository.path_of(kSupersededFile), {0, 32}));
    is_outdated = parse_unsigned(trim(text)).value_or(0) >= current().last_number;
  }
  const std::string remedy = join({"name this backup: ", context_.store.url_of(newest.path)});
  if (is_outdated)
    return fail(Code::kConflict,
                "the newest backup needs a newer secrets.key; without it, " + remedy);
  if (!damage_.empty())
    return fail(Code::kCorrupt,
                join({damage_, ". It may be the newest backup. To do without it, ", remedy}));
  return default_backup(backups);
}

Result<Backup> Catalog::add(const Snapshot& snapshot) {
  Generation& generation = current();
  const Id id = TRY(write_snapshot(generation.repository, snapshot));
  generation.snapshots.insert(std::ranges::lower_bound(generation.snapshots, id, std::less<>()),
                              id);
  Backup added = take(generation, id, snapshot);
  sort_backups();
  return added;
}

Result<> Catalog::remove(const Backup& backup) {
  if (backup.is_in_repository()) {
    Generation& generation = generation_of(backup);
    TRY(generation.repository.remove(kSnapshotFolder, backup.snapshot));
    std::erase(generation.snapshots, backup.snapshot);
  } else {
    TRY(remove_parts_backup(context_.store, backup.path));
  }
  std::erase_if(backups_, [path = backup.path](const Backup& each) { return each.path == path; });
  return {};
}

void Catalog::mark_damaged_files() {
  Generation& generation = current();
  std::vector<Id> files = generation.damaged_snapshots;
  if (generation.index && !generation.index->damage().empty())
    std::ranges::copy(generation.index->damaged_files(), std::back_inserter(files));
  for (const Id& id : files)
    static_cast<void>(generation.repository.mark_damaged(id));
}

Result<> Catalog::mark_superseded(Generation& generation) {
  if (generation.repository.has_entry(kSupersededFile)) return {};
  return context_.store.put_small(generation.repository.path_of(kSupersededFile),
                                  std::to_string(generation.last_number) + "\n");
}

}  // namespace coracle::backup
