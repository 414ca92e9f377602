// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/claim_export.h"

#include "backup/node/chunks.h"

namespace coracle::backup {

Result<> ClaimExport::check_unchanged() {
  const Result<port::FileStat> stat = claim_.tree().stat(entry_->name);
  if (stat && stat->inode == entry_->inode && stat->changed == entry_->changed) return {};
  return claim_.changed_too_early(entry_->name);
}

Result<bool> ClaimExport::next_entry(TreeNode& entry) {
  if (std::exchange(was_read_in_place_, false)) TRY(check_unchanged());
  bytes_.clear();
  bytes_offset_ = 0;
  entry_ = TRY(cursor_.next());
  if (entry_ != nullptr) entry = *entry_;
  return entry_ != nullptr;
}

Result<std::string_view> ClaimExport::content_at(uint64_t offset) {
  if (offset >= bytes_offset_ + bytes_.size()) {
    const port::Extent range = chunk_at(offset, entry_->size);
    bytes_offset_ = range.offset;
    bool is_intact = false;
    if (entry_->has_chunks) {
      Chunk chunk;
      while (TRY(cursor_.next_chunk(chunk)) && chunk.offset < range.offset) {
      }
      is_intact = TRY(claim_.read_chunk(entry_->name, entry_->inode, chunk, bytes_));
    } else if (port::File* file = TRY(claim_.open_file(entry_->name, entry_->inode))) {
      TRY(ClaimFiles::read_range(*file, range, bytes_));
      is_intact = was_read_in_place_ = true;
    }
    if (!is_intact) return claim_.changed_too_early(entry_->name);
  }
  return std::string_view(bytes_).substr(static_cast<size_t>(offset - bytes_offset_));
}

}  // namespace coracle::backup
