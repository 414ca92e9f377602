// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/backup_reader.h"

#include "backup/api/tar_stream.h"
#include "backup/parts/backup_objects.h"
#include "backup/repository/sample.h"

namespace coracle::backup {
namespace {

// The blobs of one file. Those before an offset are skipped without being read.
class FileContent {
 public:
  FileContent(BlobReader& blobs, const Index& index, const node::ScratchFile& ids)
      : blobs_(blobs),
        index_(index),
        ids_(ids) {}

  // Empty: the end.
  Result<std::string_view> at(uint64_t offset) {
    while (offset >= start_ + blob_.size()) {
      start_ += blob_.size();
      blob_ = {};
      if (next_ == ids_.size()) return blob_;
      const Id id = TRY(ids_.read_value<Id>(std::exchange(next_, next_ + sizeof(Id))));
      const std::optional<BlobLocation> location = TRY(index_.find(BlobType::kData, id));
      if (location && location->content_bytes() <= offset - start_)
        start_ += location->content_bytes();
      else
        blob_ = TRY(blobs_.read_data(id));
    }
    return blob_.substr(static_cast<size_t>(offset - start_));
  }

 private:
  BlobReader& blobs_;
  const Index& index_;
  const node::ScratchFile& ids_;
  uint64_t next_ = 0;
  uint64_t start_ = 0;  // of the blob in the file
  std::string_view blob_;
};

class SnapshotFile final : public node::ByteSource {
 public:
  SnapshotFile(const FileContent& content, uint64_t size) : content_(content), size_(size) {}

  Result<size_t> read(char* out, size_t bytes) override {
    const size_t count = TRY(content_.at(offset_)).copy(out, bytes);
    offset_ += count;
    if (count == 0 && offset_ != size_)
      return fail(Code::kCorrupt, "the file has another size than its entry says");
    return count;
  }

 private:
  FileContent content_;
  const uint64_t size_;
  uint64_t offset_ = 0;
};

class LeasedSource final : public node::ByteSource {
 public:
  LeasedSource(std::unique_ptr<node::ByteSource> content, ReaderLease& lease)
      : content_(std::move(content)),
        lease_(lease) {}

  Result<size_t> read(char* out, size_t bytes) override {
    lease_.renew();
    return content_->read(out, bytes);
  }

 private:
  const std::unique_ptr<node::ByteSource> content_;
  ReaderLease& lease_;
};

// Subdirectories wait on a stack until their parent's other entries are done, so only one tree is
// open however deep they go.
class SnapshotArchive final : public TarStream {
 public:
  SnapshotArchive(BlobReader& blobs, const Index& index, const node::ScratchSpace& scratch)
      : TarStream(scratch),
        blobs_(blobs),
        index_(index),
        scratch_(scratch),
        waiting_(scratch, kStackMemoryBytes) {}

  Result<> push(const TreeNode& directory, std::string_view path) {
    const std::string text = tree_with_one_node(directory);
    const Waiting sizes{path.size(), text.size()};
    return waiting_.append(join({path, text, node::bytes_of(sizes)}));
  }

 private:
  static constexpr size_t kStackMemoryBytes = 256 * 1024;
  struct Waiting {
    size_t path_bytes = 0;
    size_t text_bytes = 0;
  };

  Result<> pop(TreeNode& directory) {
    const uint64_t end = waiting_.size() - sizeof(Waiting);
    const Waiting sizes = TRY(waiting_.read_value<Waiting>(end));
    node::ScratchReader text(waiting_, end - sizes.text_bytes, end);
    TRY(TreeReader(text, scratch_).next(directory));
    const uint64_t start = end - sizes.text_bytes - sizes.path_bytes;
    directory.name = path_ = TRY(waiting_.read_text(start, sizes.path_bytes));
    return waiting_.truncate(start);
  }

  Result<bool> next_entry(TreeNode& entry) override {
    while (tree_ != nullptr && TRY(tree_->next(entry))) {
      std::string path = join({path_, path_.empty() ? "" : "/", entry.name});
      if (entry.subtree) {
        TRY(push(entry, path));
        continue;
      }
      entry.name = std::move(path);
      content_.emplace(blobs_, index_, tree_->content());
      return true;
    }
    if (waiting_.size() == 0) return false;
    TRY(pop(entry));
    tree_ = TRY(blobs_.open_tree(entry.subtree));
    return true;
  }

  Result<std::string_view> content_at(uint64_t offset) override { return content_->at(offset); }

  BlobReader& blobs_;
  const Index& index_;
  const node::ScratchSpace& scratch_;
  node::ScratchFile waiting_;
  std::string path_;  // of the open tree
  TreeReader* tree_ = nullptr;
  std::optional<FileContent> content_;
};

}  // namespace

void BackupReader::hold_retention() {
  Catalog::Generation& generation =
      backup_.is_in_repository() ? catalog_.generation_of(backup_) : catalog_.current();
  if (generation.exists) lease_.emplace(generation.repository);
}

Result<> BackupReader::load_index() {
  if (blobs_) return {};
  Catalog::Generation& generation = catalog_.generation_of(backup_);
  if (!generation.index) {
    if (Result<> loaded = generation.index.emplace(generation.repository).load(); !loaded) {
      generation.index.reset();
      return loaded;
    }
  }
  index_ = &*generation.index;
  blobs_.emplace(generation.repository, *index_);
  return {};
}

Result<TreeReader*> BackupReader::find_node(std::string_view path, TreeNode& found) {
  TRY(load_index());
  found.subtree = backup_.tree;
  TreeReader* tree = nullptr;
  for (const std::string_view name : split(path, '/')) {
    tree = TRY(blobs_->open_tree(found.subtree));
    do {
      if (!TRY(tree->next(found)))
        return fail(Code::kNotFound, join({"the backup ", backup_.id, " lacks ", path}));
    } while (found.name != name);
  }
  return tree;
}

Result<std::unique_ptr<node::ByteSource>> BackupReader::open_file(std::string_view name) {
  TreeNode file;
  const TreeReader* tree = TRY(find_node(join({backup_.series, "/", name}), file));
  return std::unique_ptr<node::ByteSource>(
      std::make_unique<SnapshotFile>(FileContent(*blobs_, *index_, tree->content()), file.size));
}

Result<std::unique_ptr<node::ByteSource>> BackupReader::open() {
  std::unique_ptr<node::ByteSource> content = TRY(open_content());
  if (lease_) content = std::make_unique<LeasedSource>(std::move(content), *lease_);
  return content;
}

Result<std::unique_ptr<node::ByteSource>> BackupReader::open_content() {
  if (!backup_.is_in_repository()) {
    auto parts = std::make_unique<PartsReader>(catalog_.context().store);
    TRY(parts->open(backup_.path, catalog_.vault()));
    return std::unique_ptr<node::ByteSource>(std::move(parts));
  }
  if (backup_.series == kStateSeries) return open_file(kStateFile);
  TreeNode root;
  TRY(find_node(backup_.series, root));
  auto archive = std::make_unique<SnapshotArchive>(*blobs_, *index_, catalog_.context().scratch);
  TRY(archive->push(root, {}));
  return std::unique_ptr<node::ByteSource>(std::move(archive));
}

Result<std::string> BackupReader::read_revocations() {
  constexpr size_t kBytesMax = 4 * 1024 * 1024;
  if (!backup_.is_in_repository()) return std::string();
  return node::read_whole(*TRY(open_file(kRevocationsFile)), kBytesMax);
}

void BackupReader::mark_damage() {
  const std::optional<uint32_t> pack = blobs_ ? blobs_->damaged_pack() : std::nullopt;
  if (pack && index_->mark_damaged(*pack))
    static_cast<void>(find_missing_packs(catalog_.generation_of(backup_).repository, *index_));
}

}  // namespace coracle::backup
