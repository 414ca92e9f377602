// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/claim_files.h"

#include "archive/directory_stack.h"

namespace coracle::backup {

ClaimFiles::ClaimFiles(ClaimPlace place,
                       std::unique_ptr<port::Tree> tree,
                       const node::ScratchSpace& scratch,
                       const node::Thresholds& eviction)
    : place_(std::move(place)),
      tree_(std::move(tree)),
      scratch_(scratch),
      spool_(scratch, place_.is_local_disk ? place_.path : "", eviction) {}

pki::Poly1305::Tag ClaimFiles::fingerprint(std::string_view bytes) const {
  pki::Poly1305 hash(fingerprint_key_);
  hash.add(bytes);
  return hash.finish();
}

Result<> ClaimFiles::read_range(port::File& file, port::Extent range, std::string& bytes) {
  bytes.resize(static_cast<size_t>(range.size));
  const size_t got = TRY(file.read_at(range.offset, bytes.data(), bytes.size()));
  std::fill(bytes.begin() + static_cast<ptrdiff_t>(got), bytes.end(), '\0');
  return {};
}

Result<port::File*> ClaimFiles::open_file(const std::string& path, uint64_t inode) {
  if (open_file_ != nullptr && path == open_path_ && inode == open_inode_) return open_file_.get();
  open_file_.reset();
  Result<std::unique_ptr<port::File>> file = tree_->open_regular(path, inode);
  if (!file && !nodeapi::has_vanished(file.error())) return std::move(file).error();
  if (file) open_file_ = std::move(*file);
  open_path_ = path;
  open_inode_ = inode;
  return open_file_.get();
}

Result<bool> ClaimFiles::read_chunk(const std::string& path,
                                    uint64_t inode,
                                    const Chunk& chunk,
                                    std::string& bytes) {
  if (chunk.has(Chunk::kCopied | Chunk::kCloned)) {
    TRY(spool_.read(chunk, bytes));
    if (chunk.has(Chunk::kUnverified) || fingerprint(bytes) == chunk.fingerprint) return true;
    return fail(Code::kIo,
                join({"the temporary copy of ", path, " is damaged; check the node's disk"}));
  }
  port::File* file = TRY(open_file(path, inode));
  if (file == nullptr) return false;
  TRY(read_range(*file, {chunk.offset, chunk.size}, bytes));
  return fingerprint(bytes) == chunk.fingerprint;
}

Result<> ClaimFiles::check_still_in_place() {
  const Result<port::FileStat> now = scratch_.disk.stat(place_.path);
  const port::FileStat opened = TRY(tree_->stat(""));
  if (now && now->inode == opened.inode && now->file_system == opened.file_system) return {};
  return fail(Code::kConflict, "the claim was moved, replaced or unmounted meanwhile");
}

Error ClaimFiles::changed_too_early(std::string_view path) const {
  return fail(Code::kConflict,
              join({path.substr(0, 200),
                    " changed before it was sent, and there was no copy of it. Stop what writes "
                    "to the claim, or free space on its node for temporary copies"}));
}

}  // namespace coracle::backup
