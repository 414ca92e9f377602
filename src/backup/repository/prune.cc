// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/prune.h"

#include <algorithm>

#include "backup/repository/blob_reader.h"
#include "backup/repository/blob_writer.h"
#include "backup/repository/snapshot.h"
#include "base/sort.h"

namespace coracle::backup {
namespace {

constexpr size_t kIndexFilesMax = 12;  // Every round lists them.
constexpr uint32_t kMergedBlobsMax = 32 * 1024;
constexpr uint32_t kSmallIndexBlobs = 128;
constexpr uint64_t kIndexBytesPerBlob = 48;

class Pruner {
 public:
  Pruner(Repository& repository, Index& index)
      : repository_(repository),
        index_(index),
        reader_(repository, index),
        pack_count_(index.pack_count()),
        rewrites_(index.files().size()),
        kept_(repository),
        dropped_(repository) {}

  Result<> mark(const Id& root, bool is_used);
  Result<> mark_used(std::span<const Id> snapshots);
  bool lacks_blobs() const { return lacks_blobs_; }
  Result<> choose_packs(const PruneOptions& options);
  void choose_merged_files();
  bool has_work() const { return std::ranges::count(rewrites_, true) > 0; }
  Result<> write_new_files();
  Result<> remove_old_index(std::span<const Id> snapshots);
  Result<uint64_t> remove_packs();

 private:
  Result<bool> mark_blob(BlobType type, const Id& id, bool is_used);
  Result<> copy_used(BlobWriter& writer, uint32_t pack, std::span<const PackedBlob> blobs);
  Result<> check_no_other_writer(std::span<const Id> snapshots);

  // `change` gets each PackInfo that the repository had at the start.
  template <class Change>
  Result<> update_packs(Change change) {
    for (uint32_t number = 0; number < pack_count_; ++number) {
      PackInfo pack = TRY(index_.pack(number));
      const bool was_obsolete = pack.is_obsolete;
      change(pack);
      if (pack.is_obsolete != was_obsolete) TRY(index_.update_pack(number, pack));
    }
    return {};
  }

  Repository& repository_;
  Index& index_;
  BlobReader reader_;
  const uint32_t pack_count_;
  std::vector<bool> rewrites_;  // by index file
  bool lacks_blobs_ = false;
  IndexFileWriter kept_;
  IndexFileWriter dropped_;  // It is written only to undo the removal of the old index files.
};

Result<bool> Pruner::mark_blob(BlobType type, const Id& id, bool is_used) {
  std::optional<BlobLocation> location = TRY(index_.find(type, id));
  lacks_blobs_ = lacks_blobs_ || !location;
  if (!location) return true;  // Reading a missing tree fails; missing data hide nothing.
  if (location->is_used != 0 || (location->was_used != 0 && !is_used)) return false;
  location->is_used = is_used;
  location->was_used = true;
  TRY(index_.update(type, id, *location));
  PackInfo pack = TRY(index_.pack(location->pack));
  pack.used_bytes += is_used ? location->bytes : 0;
  pack.was_used = true;
  TRY(index_.update_pack(location->pack, pack));
  return true;
}

Result<> Pruner::mark(const Id& root, bool is_used) {
  if (!TRY(mark_blob(BlobType::kTree, root, is_used))) return {};
  const auto visit = [&](const TreeNode& entry, const node::ScratchFile& content) -> Result<bool> {
    TRY(repository_.context().job.check_cancelled());
    for (uint64_t at = 0; at < content.size(); at += sizeof(Id))
      TRY(mark_blob(BlobType::kData, TRY(content.read_value<Id>(at)), is_used));
    return entry.subtree && TRY(mark_blob(BlobType::kTree, entry.subtree, is_used));
  };
  return walk_entries(reader_, repository_.context().scratch, root, visit);
}

Result<> Pruner::mark_used(std::span<const Id> snapshots) {
  if (index_.has_partial_marks())
    return fail(Code::kUnavailable, "it is not known which data the backups use");
  index_.set_partial_marks(true);
  for (const Id& snapshot : snapshots)
    TRY(mark(TRY(read_snapshot(repository_, snapshot)).tree, true));
  index_.set_partial_marks(false);
  return {};
}

// Copying costs traffic both ways, and so does the rewriting of a large index file. Both wait until
// they free clearly more than that.
Result<> Pruner::choose_packs(const PruneOptions& options) {
  uint64_t used = 0;
  uint64_t waste = 0;  // in packs that are partly used
  TRY(update_packs([&](const PackInfo& pack) {
    used += pack.used_bytes;
    if (pack.used_bytes > 0) waste += pack.blob_bytes - pack.used_bytes;
  }));
  uint64_t repack_bytes = waste > used / 3 ? std::max(options.repack_bytes, waste / 20) : 0;
  repack_bytes = options.may_repack ? std::min(repack_bytes, repository_.store().room() / 2) : 0;
  std::vector<uint64_t> freed(rewrites_.size());
  for (const uint32_t share : {8U, 2U}) {  // The emptiest packs come first.
    TRY(update_packs([&](PackInfo& pack) {
      if (pack.is_obsolete ||
          pack.used_bytes > std::min<uint64_t>(repack_bytes, pack.blob_bytes / share) ||
          (pack.is_damaged && pack.used_bytes > 0))
        return;
      const bool is_abandoned =
          options.frees_new_packs ||
          (index_.files()[pack.index_file].is_old && !options.has_unfinished_backup);
      if (!pack.was_used && !pack.is_damaged && !is_abandoned) return;
      pack.is_obsolete = true;
      repack_bytes -= pack.used_bytes;
      freed[pack.index_file] += pack.bytes() - pack.used_bytes;
      if (pack.is_damaged) rewrites_[pack.index_file] = true;
    }));
  }
  for (size_t file = 0; file < rewrites_.size(); ++file) {
    const uint32_t blobs = index_.files()[file].blobs;
    if (freed[file] > (blobs <= kSmallIndexBlobs ? 0 : 4 * kIndexBytesPerBlob * blobs))
      rewrites_[file] = true;
  }
  return {};
}

void Pruner::choose_merged_files() {
  const std::vector<IndexFile>& files = index_.files();
  std::vector<size_t> small;
  for (size_t file = 0; file < files.size(); ++file) {
    if (files[file].has_duplicates || files[file].blobs == 0) rewrites_[file] = true;
    if (files[file].blobs < kMergedBlobsMax / 2) small.push_back(file);
  }
  if (small.size() <= kIndexFilesMax) return;
  sort(small, [&](size_t a, size_t b) { return files[a].blobs < files[b].blobs; });
  // A file that is larger than all smaller ones together is not worth its upload yet.
  uint64_t merged = 0;
  for (size_t i = 0; i < small.size(); ++i) {
    const bool is_needed = small.size() - i >= kIndexFilesMax;
    if (!is_needed && files[small[i]].blobs > merged) break;
    merged += files[small[i]].blobs;
    rewrites_[small[i]] = true;
  }
}

Result<> Pruner::copy_used(BlobWriter& writer, uint32_t pack, std::span<const PackedBlob> blobs) {
  for (const PackedBlob& blob : blobs) {
    const std::optional<BlobLocation> location = TRY(index_.find(blob.type, blob.id));
    if (!location || location->is_used == 0 || location->pack != pack ||
        location->offset != blob.offset)
      continue;
    const Result<BlobReader::Ciphertext> cipher = reader_.read_encrypted(blob.type, blob.id);
    if (!cipher && reader_.damaged_pack() == pack) TRY(index_.mark_damaged(pack));
    if (!cipher) return cipher.error();
    TRY(writer.add_encrypted(blob, *cipher->file, cipher->range));
  }
  return {};
}

Result<> Pruner::write_new_files() {
  TRY(update_packs(
      [&](PackInfo& pack) { pack.is_obsolete = pack.is_obsolete && rewrites_[pack.index_file]; }));
  BlobWriter writer(repository_, index_);
  for (size_t file = 0; file < rewrites_.size(); ++file) {
    if (!rewrites_[file]) continue;
    const Id file_id = index_.files()[file].id;
    TRY(index_.read_file(file_id, [&](const Id& id, std::span<const PackedBlob> blobs) -> Result<> {
      const uint32_t number = TRY(index_.find_pack(id)).value_or(0);
      const PackInfo pack = TRY(index_.pack(number));
      if (pack.index_file != file) return {};
      if (pack.is_obsolete) {
        TRY(dropped_.add_pack(id, blobs));
        return copy_used(writer, number, blobs);
      }
      TRY(kept_.add_pack(id, blobs));
      if (kept_.blobs() >= kMergedBlobsMax) TRY(kept_.write());
      return {};
    }));
  }
  if (kept_.blobs() > 0) TRY(kept_.write());
  return writer.flush();
}

Result<> Pruner::check_no_other_writer(std::span<const Id> snapshots) {
  TRY(repository_.check_unlocked(Repository::Locks::kAny));
  if (std::ranges::includes(snapshots, TRY(repository_.list(kSnapshotFolder)), std::less<>()))
    return {};
  return fail(Code::kUnavailable, join({"another program is writing to ", repository_.url()}));
}

// A file with duplicates goes first, so that none is left that lists a pack which has been removed.
Result<> Pruner::remove_old_index(std::span<const Id> snapshots) {
  Result<> removed;
  for (const bool duplicates : {true, false}) {
    for (size_t file = 0; file < rewrites_.size() && removed; ++file) {
      if (rewrites_[file] && index_.files()[file].has_duplicates == duplicates)
        removed = repository_.remove(kIndexFolder, index_.files()[file].id);
    }
  }
  if (dropped_.blobs() == 0 || !removed) return removed;
  removed = check_no_other_writer(snapshots);
  if (!removed) TRY(dropped_.write());
  return removed;
}

Result<uint64_t> Pruner::remove_packs() {
  uint64_t bytes = 0;
  for (uint32_t number = 0; number < pack_count_; ++number) {
    const PackInfo pack = TRY(index_.pack(number));
    if (!pack.is_obsolete) continue;
    TRY(repository_.store().remove(repository_.pack_path(pack.id)));
    if (pack.has_trees) repository_.cache().remove(pack.id);
    if (pack.is_damaged) TRY(repository_.remove(kDamagedFolder, pack.id));
    bytes += pack.bytes();
  }
  return bytes;
}

}  // namespace

Result<bool> is_index_complete(Repository& repository,
                               Index& index,
                               std::span<const Id> snapshots) {
  Pruner pruner(repository, index);
  Result<> marked = pruner.mark_used(snapshots);
  if (pruner.lacks_blobs()) return false;
  TRY(std::move(marked));
  return true;
}

Result<uint64_t> prune(Repository& repository,
                       Index& index,
                       std::span<const Id> snapshots,
                       const PruneOptions& options) {
  if (!index.damage().empty()) return fail(Code::kCorrupt, index.damage());
  Pruner pruner(repository, index);
  if (options.frees_space) {
    TRY(pruner.mark_used(snapshots));
    for (const Id& tree : options.removed_trees)
      static_cast<void>(
          pruner.mark(tree, false));  // It may have been removed because it is damaged.
    TRY(pruner.choose_packs(options));
  }
  pruner.choose_merged_files();
  if (!pruner.has_work()) return uint64_t{0};
  TRY(repository.check_unlocked(Repository::Locks::kAny));
  // Without the right to delete, the new files would only be duplicates.
  TRY(repository.remove(kLockFolder, Id()));
  TRY(pruner.write_new_files());
  TRY(pruner.remove_old_index(snapshots));
  return pruner.remove_packs();
}

}  // namespace coracle::backup
