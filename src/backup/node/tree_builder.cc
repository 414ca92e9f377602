// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/tree_builder.h"

#include <map>

#include "backup/node/chunks.h"

namespace coracle::backup {
namespace {

constexpr size_t kTreeFrameBytes = 128 * 1024;
constexpr size_t kAncestorTextBytesMax = 128 * 1024;  // for all of them together

// The text of an open directory is in `pending`, behind its frames on the stack. Only the innermost
// directory adds frames, so those of each one are contiguous.
class TreeBuilder {
 public:
  TreeBuilder(ClaimFiles& claim, Zstd& zstd, node::ScratchFile& blobs)
      : claim_(claim),
        zstd_(zstd),
        blobs_(blobs),
        cursor_(claim.manifest()),
        stack_(claim.scratch(), kTreeFrameBytes) {}

  Result<Id> run(PassClock& clock);

 private:
  struct Directory {
    size_t path_bytes = 0;
    uint64_t frames_start = 0;
    uint64_t plain_bytes = 0;
    bool has_nodes = false;
    std::string pending{kTreeStart};
    pki::Sha256 digest;
  };

  void open(size_t path_bytes);
  Result<Id> close();
  Result<> close_into_parent();
  Result<> flush();
  Result<> add_node(const ManifestEntry& entry);
  Result<> add_content(const ManifestEntry& entry);
  Result<Id> zeros(uint64_t bytes);

  ClaimFiles& claim_;
  Zstd& zstd_;
  node::ScratchFile& blobs_;
  Manifest::Cursor cursor_;
  node::ScratchFile stack_;
  std::list<Directory> open_;
  size_t ancestor_bytes_ = 0;
  std::map<uint64_t, Id> zeros_;  // by size
};

void TreeBuilder::open(size_t path_bytes) {
  if (!open_.empty()) ancestor_bytes_ += open_.back().pending.size();
  Directory& directory = open_.emplace_back();
  directory.path_bytes = path_bytes;
  directory.frames_start = stack_.size();
}

Result<> TreeBuilder::flush() {
  Directory& directory = open_.back();
  directory.digest.add(directory.pending);
  directory.plain_bytes += directory.pending.size();
  return stack_.append(zstd_.compress(std::exchange(directory.pending, {})));
}

Result<Id> TreeBuilder::close() {
  Directory& directory = open_.back();
  directory.pending += kTreeEnd;
  TRY(flush());
  if (directory.plain_bytes > UINT32_MAX / 2)
    return fail(Code::kTooLarge,
                "a directory has too many entries; move some of them into subdirectories");
  const StoredBlob tree{.id = Id::from_raw(directory.digest.finish()),
                        .plain_bytes = directory.plain_bytes,
                        .bytes = stack_.size() - directory.frames_start};
  TRY(blobs_.append(node::bytes_of(tree)));
  TRY(stack_.for_each_piece(directory.frames_start, stack_.size(),
                            [&](std::string_view piece) { return blobs_.append(piece); }));
  TRY(stack_.truncate(directory.frames_start));
  open_.pop_back();
  if (!open_.empty()) ancestor_bytes_ -= open_.back().pending.size();
  return tree.id;
}

Result<> TreeBuilder::close_into_parent() {
  TreeNode directory;
  directory.type = node::TarType::kDirectory;
  directory.subtree = TRY(close());
  append_node_tail(open_.back().pending, directory);
  return {};
}

Result<Id> TreeBuilder::zeros(uint64_t bytes) {
  constexpr size_t kSizesMax = 64;
  if (const auto known = zeros_.find(bytes); known != zeros_.end()) return known->second;
  if (zeros_.size() == kSizesMax) zeros_.clear();
  const std::string plain(static_cast<size_t>(bytes), '\0');
  const std::string_view frame = zstd_.compress(plain);
  const StoredBlob blob{Id::of(plain), BlobType::kData, bytes, frame.size()};
  TRY(blobs_.append(join({node::bytes_of(blob), frame})));
  return zeros_[bytes] = blob.id;
}

Result<> TreeBuilder::add_content(const ManifestEntry& entry) {
  Chunk chunk;
  bool has_chunk = TRY(cursor_.next_chunk(chunk));
  for (uint64_t offset = 0; offset < entry.size;) {
    const uint64_t size = chunk_at(offset, entry.size).size;
    const bool is_hole = !has_chunk || chunk.offset != offset;
    const Id id = is_hole ? TRY(zeros(size)) : chunk.id;
    open_.back().pending.append(offset == 0 ? "\"" : ",\"").append(id.text()).append("\"");
    if (open_.back().pending.size() >= kTreeFrameBytes) TRY(flush());
    if (!is_hole) has_chunk = TRY(cursor_.next_chunk(chunk));
    offset += size;
  }
  return {};
}

Result<> TreeBuilder::add_node(const ManifestEntry& entry) {
  const size_t slash = entry.name.rfind('/');
  const size_t parent_bytes = slash == std::string::npos ? 0 : slash;
  while (open_.size() > 2 && open_.back().path_bytes > parent_bytes)
    TRY(close_into_parent());
  Directory& parent = open_.back();
  if (std::exchange(parent.has_nodes, true)) parent.pending += ',';
  TreeNode node = entry;
  node.name = entry.name.empty() ? claim_.place().claim : entry.name.substr(slash + 1);
  append_node_head(parent.pending, node);
  if (entry.type == node::TarType::kDirectory) {
    if (ancestor_bytes_ + parent.pending.size() > kAncestorTextBytesMax) TRY(flush());
    open(entry.name.size());
    return {};
  }
  TRY(add_content(entry));
  append_node_tail(parent.pending, node);
  return parent.pending.size() < kTreeFrameBytes ? Result<>() : flush();
}

Result<Id> TreeBuilder::run(PassClock& clock) {
  open(0);
  while (const ManifestEntry* entry = TRY(cursor_.next())) {
    TRY(clock.check());
    TRY(add_node(*entry));
  }
  while (open_.size() > 1)
    TRY(close_into_parent());
  return close();
}

}  // namespace

Result<Id> build_trees(ClaimFiles& claim, Zstd& zstd, PassClock& clock, node::ScratchFile& blobs) {
  return TreeBuilder(claim, zstd, blobs).run(clock);
}

}  // namespace coracle::backup
