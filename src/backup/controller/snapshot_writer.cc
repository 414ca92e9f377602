// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/snapshot_writer.h"

namespace coracle::backup {
namespace {

// A node could send a few trees that name each other a billion times.
constexpr uint64_t kEntriesMax = 100'000'000;

}  // namespace

TreeNode path_directory(std::string_view name, const Id& subtree) {
  TreeNode directory;
  directory.name = name;
  directory.type = node::TarType::kDirectory;
  directory.mode = 0700;
  directory.subtree = subtree;
  return directory;
}

Result<> SnapshotWriter::open() {
  Catalog::Generation& current = catalog_.current();
  if (!current.exists || !repository_.has_entry("keys")) TRY(repository_.create());
  current.exists = true;
  return index_.load();
}

Result<std::optional<SnapshotWriter::Totals>> SnapshotWriter::check_tree(const Id& tree) {
  std::optional<Totals> totals;
  if (!TRY(index_.has_intact(BlobType::kTree, tree))) return totals;
  totals = Totals();
  BlobReader reader(repository_, index_);
  const auto check = [&](const TreeNode& entry, const node::ScratchFile& content) -> Result<bool> {
    TRY(repository_.context().job.check_cancelled());
    if (!totals) return false;
    if (++totals->entries > kEntriesMax)
      return fail(Code::kTooLarge, "the claim has too many files");
    totals->bytes += entry.data_bytes();
    bool is_whole = !entry.subtree || TRY(index_.has_intact(BlobType::kTree, entry.subtree));
    uint64_t bytes = 0;
    for (uint64_t at = 0; at < content.size() && is_whole; at += sizeof(Id)) {
      const std::optional<BlobLocation> blob =
          TRY(index_.find_intact(BlobType::kData, TRY(content.read_value<Id>(at))));
      is_whole = blob.has_value();
      if (blob) bytes += blob->content_bytes();
    }
    if (!is_whole || bytes != entry.size) totals.reset();
    return totals.has_value();
  };
  const Result<> walked = walk_entries(reader, repository_.context().scratch, tree, check);
  if (walked) return totals;
  const std::optional<uint32_t> pack = reader.damaged_pack();
  if (!pack) return walked.error();
  TRY(index_.mark_damaged(*pack));
  return std::optional<Totals>();
}

// A prune that began before the snapshot was written still holds its lock, or has replaced index
// files. One that begins later sees the snapshot.
Result<> SnapshotWriter::check_nothing_was_pruned() {
  TRY(repository_.check_unlocked(Repository::Locks::kExclusive));
  const std::vector<Id> files = TRY(repository_.list(kIndexFolder));
  for (const IndexFile& file : index_.files()) {
    if (!std::ranges::binary_search(files, file.id, std::less<>()))
      return fail(Code::kUnavailable,
                  join({"another program has pruned ", repository_.url(), " during the backup"}));
  }
  return {};
}

Result<Backup> SnapshotWriter::write(const NewBackup& backup) {
  Id root = backup.tree;
  const std::vector<std::string_view> names = split(backup.series, '/');
  for (size_t i = names.size() - 1; i-- > 0;)
    root =
        TRY(blobs_.add_plain(BlobType::kTree, tree_with_one_node(path_directory(names[i], root))));
  TRY(blobs_.flush());
  const std::optional<Totals> totals = backup.known ? backup.known : TRY(check_tree(backup.tree));
  if (!totals) return fail(Code::kUnavailable, "the repository lacks a part of what was uploaded");
  Backup added = TRY(catalog_.add({.tree = root,
                                   .time = backup.time,
                                   .path = backup.series,
                                   .number = catalog_.current().last_number + 1,
                                   .cluster = cluster_,
                                   .uid = backup.uid,
                                   .bytes = totals->bytes,
                                   .entries = totals->entries,
                                   .mount_depth = backup.mount_depth}));
  if (Result<> checked = check_nothing_was_pruned(); !checked) {
    static_cast<void>(catalog_.remove(added));
    return std::move(checked).error();
  }
  return added;
}

}  // namespace coracle::backup
