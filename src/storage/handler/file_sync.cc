// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/file_sync.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::nodeapi {
namespace {

constexpr size_t kFilePageBytes = 4096;

class FileSync {
 public:
  FileSync(SyncPeer& source, const ClaimEntry& entry, port::File& file, node::SpaceGuard& space)
      : source_(source),
        entry_(entry),
        file_(file),
        space_(space) {}
  Result<FileSynced> run();

 private:
  std::string request() const;
  Result<> apply(FieldReader blocks);
  Result<> write_block(size_t at, std::string_view wanted);

  SyncPeer& source_;
  const ClaimEntry& entry_;
  port::File& file_;
  node::SpaceGuard& space_;
  uint64_t old_size_ = 0;
  port::Extent range_;
  std::string window_;  // what the file holds in the range
  bool has_written_ = false;
};

Result<FileSynced> FileSync::run() {
  old_size_ = TRY(file_.size());
  if (old_size_ > entry_.size) TRY(file_.truncate(entry_.size));
  bool is_reliable = !entry_.is_recent;
  while (range_.offset < entry_.size) {
    range_.size = std::min<uint64_t>(entry_.size - range_.offset, kSyncWindowBytes);
    window_ = TRY(read_window(file_, range_));
    const std::string response = TRY(source_.ask(kBlocksRequest, request()));
    if (response.empty()) return FileSynced::kVanished;
    FieldReader fields(response);
    is_reliable = fields.number() != 0 && is_reliable;
    const uint64_t source_data = fields.number();
    TRY(apply(fields));
    range_.offset += range_.size;
    if (!entry_.is_sparse) continue;
    const uint64_t data = std::min(source_data, TRY(next_data_offset(file_, range_.offset)));
    range_.offset = std::max(range_.offset, data - data % kSyncBlockBytes);
  }
  if (entry_.is_sparse && old_size_ < entry_.size) TRY(file_.truncate(entry_.size));
  return is_reliable ? FileSynced::kEqualUntilChanged : FileSynced::kEqualForNow;
}

std::string FileSync::request() const {
  std::string body;
  put_text(body, entry_.name);
  for (const uint64_t each : {entry_.inode, range_.offset, range_.size})
    put_u64(body, each);
  for (size_t at = 0; at < window_.size(); at += kSyncBlockBytes)
    put_text(body, block_digest(block_at(window_, at)));
  return body;
}

// Waiting for the disk after each window also keeps the syncs of the cluster's store short.
Result<> FileSync::apply(FieldReader blocks) {
  has_written_ = false;
  std::string block;
  for (size_t at = 0; at < window_.size(); at += kSyncBlockBytes) {
    block.assign(window_, at, kSyncBlockBytes);
    if (FieldReader next = blocks; !next.at_end() && next.number() == at) {
      const size_t size = block.size();
      block.assign(next.text()).resize(size);
      blocks = next;
    }
    TRY(write_block(at, block));
  }
  if (!blocks.is_valid() || !blocks.at_end()) return malformed_sync_message();
  if (!has_written_) return {};
  TRY(file_.write_back());
  file_.drop_cache();
  if (TRY(read_window(file_, range_)) == window_) return {};
  return fail(Code::kCorrupt,
              join({entry_.name, ": the disk returns other data than were written"}));
}

// Zeros that the source has allocated are written too: a database relies on that space.
Result<> FileSync::write_block(size_t at, std::string_view wanted) {
  for (size_t done = 0; done < wanted.size(); done += kFilePageBytes) {
    const std::string_view page = wanted.substr(done, kFilePageBytes);
    const uint64_t offset = range_.offset + at + done;
    const bool allocates = !entry_.is_sparse && offset + page.size() > old_size_;
    if (!allocates && window_.compare(at + done, page.size(), page) == 0) continue;
    has_written_ = true;
    page.copy(&window_[at + done], page.size());
    if (entry_.is_sparse && block_at(page, 0).empty() && file_.punch_hole({offset, page.size()}))
      continue;
    TRY(space_.charge(page.size()));
    TRY(file_.write_at(offset, page));
  }
  return {};
}

}  // namespace

Result<FileSynced> sync_file(SyncPeer& source,
                             const ClaimEntry& entry,
                             port::File& file,
                             node::SpaceGuard& space) {
  return FileSync(source, entry, file, space).run();
}

}  // namespace coracle::nodeapi
