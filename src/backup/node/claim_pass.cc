// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/claim_pass.h"

#include "archive/directory_stack.h"
#include "archive/layer_stack.h"
#include "archive/tar_header.h"
#include "archive/tree_walk.h"
#include "backup/node/chunks.h"
#include "storage/node/local/kept_store.h"

namespace coracle::backup {
namespace {

constexpr Duration kTimestampStep = seconds(2);  // of the coarsest file system
constexpr Duration kClockLeadMax = minutes(10);  // A later time is from before the clock was reset.

// If there are more extents than an import accepts, the smallest holes count as data. GNU tar needs
// all extents but the last to be whole blocks.
Result<> find_extents(port::File& file, TreeNode& entry) {
  std::vector<port::Extent>& extents = entry.extents;
  uint64_t hole_min = nodeapi::kTarBlockBytes;
  for (uint64_t at = 0; at < entry.size;) {
    const port::Extent data = TRY(file.next_data(at));
    if (data.size == 0 || data.offset >= entry.size) break;
    const uint64_t start = data.offset - data.offset % nodeapi::kTarBlockBytes;
    if (extents.empty() || start - at >= hole_min) extents.push_back({start, 0});
    at = data.offset + data.size;
    at = std::min(at + nodeapi::tar_padding(at), entry.size);
    extents.back().size = at - extents.back().offset;
    if (extents.size() < node::kTarExtentsMax) continue;
    extents.clear();
    at = 0;
    hole_min = std::max<uint64_t>(hole_min * 2, 8192);
  }
  entry.is_sparse = extents.size() != 1 || extents[0].size != entry.size;
  if (!entry.is_sparse) extents.clear();
  return {};
}

bool has_same_status(const ManifestEntry& entry, const port::FileStat& stat) {
  return entry.inode == stat.inode && entry.changed == stat.changed &&
         entry.modified == stat.modified && entry.file_system == stat.file_system &&
         entry.mode == stat.mode && entry.uid == stat.uid && entry.gid == stat.gid &&
         entry.links == stat.links &&
         entry.size == (stat.type == port::FileType::kFile ? stat.size : 0);
}

class Pass {
 public:
  Pass(ClaimFiles& claim, const PassOptions& options, PassClock& clock, std::string& buffer)
      : claim_(claim),
        options_(options),
        clock_(clock),
        buffer_(buffer),
        known_(claim.manifest()),
        directories_(claim.tree()) {}

  Result<PassResult> run();

 private:
  Result<> visit(const std::string& path);
  Result<> record(const std::string& path, const port::FileStat& stat, const ManifestEntry* before);
  Result<bool> record_chunks(const ManifestEntry& entry, port::File& file, bool has_before);
  Result<bool> read_chunk(port::File& file, const Chunk& before, Chunk& chunk);
  Result<> remove_known_before(const std::string* path);
  bool wants_content(const port::FileStat& stat) const {
    return stat.type == port::FileType::kFile && !options_.only_lists &&
           stat.changed >= options_.reads_since;
  }
  void count_change(std::string_view path) {
    if (result_.changes++ == 0 || result_.example.empty()) result_.example = path;
  }

  ClaimFiles& claim_;
  const PassOptions& options_;
  PassClock& clock_;
  std::string& buffer_;
  Manifest::Cursor known_;
  const ManifestEntry* next_known_ = nullptr;
  nodeapi::DirectoryStack directories_;
  PassResult result_;
};

Result<PassResult> Pass::run() {
  claim_.manifest().begin_layer();
  next_known_ = TRY(known_.next());
  TRY(visit({}));
  while (!directories_.empty()) {
    TRY(clock_.check());
    const std::string name = TRY(directories_.peek());
    if (name.empty()) {
      directories_.leave();
      continue;
    }
    directories_.move_to(name);
    const std::string path = node::child_path(directories_.path(), name);
    if (path.starts_with(node::kPrivateDirectory) && node::is_private_entry(claim_.tree(), path))
      continue;
    const Result<> visited = visit(path);
    if (visited) continue;
    if (!nodeapi::has_vanished(visited.error())) return visited.error();
    result_.has_raced = true;
    count_change(path);
  }
  TRY(remove_known_before(nullptr));
  TRY(claim_.check_still_in_place());
  return std::move(result_);
}

// Without a path, all that are left.
Result<> Pass::remove_known_before(const std::string* path) {
  while (next_known_ != nullptr &&
         (path == nullptr || precedes_in_walk(next_known_->name, *path))) {
    ManifestEntry removed;
    removed.name = next_known_->name;
    removed.is_removed = true;
    TRY(claim_.manifest().append(removed));
    count_change(removed.name);
    next_known_ = TRY(known_.next());
  }
  return {};
}

Result<> Pass::visit(const std::string& path) {
  port::FileStat stat = TRY(nodeapi::stat_entry(claim_.tree(), path));
  if (stat.type == port::FileType::kSocket) return {};
  // NFS caches attributes, and asks the server again when a file is opened.
  if (claim_.place().sharing == Sharing::kNetwork && stat.type == port::FileType::kFile) {
    TRY(claim_.tree().open_regular(path, stat.inode));
    stat = TRY(claim_.tree().stat(path));
  }
  TRY(remove_known_before(&path));
  const ManifestEntry* before =
      next_known_ != nullptr && next_known_->name == path ? next_known_ : nullptr;
  const bool is_current = before != nullptr && has_same_status(*before, stat) &&
                          (before->is_stable || options_.trusts_recent) &&
                          (before->has_chunks || !wants_content(stat));
  if (is_current)
    result_.bytes += before->data_bytes();
  else
    TRY(record(path, stat, before));
  if (before != nullptr) next_known_ = TRY(known_.next());
  if (stat.type == port::FileType::kDirectory) directories_.enter(path);
  return {};
}

Result<> Pass::record(const std::string& path,
                      const port::FileStat& stat,
                      const ManifestEntry* before) {
  const Wall now = clock_.wall();
  ManifestEntry entry;
  entry.name = path;
  TRY(nodeapi::describe_entry(claim_.tree(), stat, entry));
  entry.inode = stat.inode;
  entry.file_system = stat.file_system;
  entry.links = stat.links;
  entry.changed = stat.changed;
  entry.is_stable = !options_.is_frozen && (stat.changed.ns < now.ns - kTimestampStep.ns ||
                                            stat.changed > now + kClockLeadMax);
  std::unique_ptr<port::File> file;
  if (entry.size > 0) {
    file = TRY(claim_.tree().open_regular(path, stat.inode));
    // This waits for the end of a write that is under way, which has set the time of change
    // already.
    TRY(file->next_data(entry.size - 1));
    if (stat.allocated < entry.size) TRY(find_extents(*file, entry));
    if (!options_.is_frozen && !TRY(file->write_back())) entry.is_stable = false;
  }
  entry.has_chunks =
      entry.size == 0 || wants_content(stat) || (!entry.is_stable && !options_.only_lists);
  for (DataChunks chunks(entry); entry.has_chunks && chunks.next();)
    ++entry.chunks;
  TRY(claim_.manifest().append(entry));
  bool is_same = before != nullptr && has_same_status(*before, stat) &&
                 before->link == entry.link && before->attributes == entry.attributes;
  if (entry.chunks > 0) {
    const bool has_same_content = TRY(record_chunks(entry, *file, before != nullptr));
    if (is_same && before->is_stable) {
      const Result<port::FileStat> after = claim_.tree().stat(path);
      is_same = after && has_same_status(entry, *after);
    } else {
      is_same = is_same && has_same_content && before->chunks == entry.chunks;
    }
  }
  ++result_.recorded;
  if (!is_same) count_change(path);
  if (!entry.is_stable) ++result_.unstable;
  result_.bytes += entry.data_bytes();
  return {};
}

// True: it is the same as before.
Result<bool> Pass::read_chunk(port::File& file, const Chunk& before, Chunk& chunk) {
  TRY(ClaimFiles::read_range(file, {chunk.offset, chunk.size}, buffer_));
  chunk.fingerprint = claim_.fingerprint(buffer_);
  const bool is_same = before.size == chunk.size && before.fingerprint == chunk.fingerprint;
  if (is_same) {
    chunk = before;
    if (before.has(Chunk::kUnverified))
      chunk.flags &= ~uint32_t{Chunk::kUnverified | Chunk::kCloned};
  }
  if (options_.hashes && !chunk.has(Chunk::kHasId)) {
    chunk.id = Id::of(buffer_);
    chunk.flags |= Chunk::kHasId;
  }
  if (options_.copies && !chunk.has(Chunk::kHeld | Chunk::kCopied | Chunk::kCloned))
    claim_.spool().copy(chunk, buffer_, before);
  return is_same && !before.has(Chunk::kUnverified);
}

Result<bool> Pass::record_chunks(const ManifestEntry& entry, port::File& file, bool has_before) {
  const std::optional<uint64_t> clone =
      options_.may_clone ? claim_.spool().clone(file) : std::nullopt;
  bool is_same = !clone;
  Chunk known;
  has_before = has_before && TRY(known_.next_chunk(known));
  DataChunks chunks(entry);
  while (const std::optional<port::Extent> range = chunks.next()) {
    while (has_before && known.offset < range->offset)
      has_before = TRY(known_.next_chunk(known));
    Chunk chunk{.offset = range->offset, .size = static_cast<uint32_t>(range->size)};
    const Chunk before = has_before && known.offset == chunk.offset ? known : Chunk();
    if (clone) {
      if (before.size == chunk.size) chunk = before;
      chunk.flags =
          (chunk.flags & (Chunk::kHasId | Chunk::kHeld)) | Chunk::kCloned | Chunk::kUnverified;
      chunk.place = *clone + chunk.offset;
    } else {
      TRY(clock_.check());
      is_same = TRY(read_chunk(file, before, chunk)) && is_same;
    }
    TRY(claim_.manifest().append(chunk));
  }
  return is_same;
}

}  // namespace

void PassResult::add(const PassResult& other) {
  changes += other.changes;
  unstable += other.unstable;
  recorded += other.recorded;
  bytes += other.bytes;
  has_raced = has_raced || other.has_raced;
  if (example.empty()) example = other.example;
}

Result<PassResult> run_pass(ClaimFiles& claim,
                            const PassOptions& options,
                            PassClock& clock,
                            std::string& buffer) {
  return Pass(claim, options, clock, buffer).run();
}

}  // namespace coracle::backup
