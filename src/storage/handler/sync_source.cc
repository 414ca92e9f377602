// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/sync_source.h"

#include "base/bytes.h"

namespace coracle::nodeapi {
namespace {

constexpr size_t kEntriesPageBytes = 64 * 1024;
constexpr Duration kTimestampStep = seconds(2);  // of the coarsest file system
constexpr Duration kPageTimeMax = minutes(10);   // A later time is from before the clock was reset.

Error walk_is_lost() {
  return fail(Code::kUnavailable, "the pass was interrupted");
}

}  // namespace

Result<std::unique_ptr<port::Tree>> open_claim(port::Disk& disk, const std::string& path) {
  Result<std::unique_ptr<port::Tree>> tree = disk.tree(path);
  if (!tree && tree.error().code == Code::kNotFound)
    tree.error().message = join({"the claim has no data: ", path, " does not exist"});
  return tree;
}

Result<std::string> SyncSource::answer(std::string_view request, std::string_view body, Wall now) {
  FieldReader fields(body);
  return request == kEntriesRequest ? entries(fields.number(), now) : blocks(fields);
}

Result<std::string> SyncSource::entries(uint64_t page, Wall now) {
  if (page == 0) {
    walk_.reset();
    tree_ = TRY(open_claim(scratch_.disk, path_));
    walk_ = std::make_unique<TreeWalk>(*tree_, scratch_);
    next_page_ = 0;
  }
  if (walk_ == nullptr || page != next_page_) return walk_is_lost();
  ++next_page_;
  std::string out;
  ClaimEntry entry;
  while (out.size() < kEntriesPageBytes && TRY(walk_->next(entry))) {
    entry.is_recent =
        entry.changed.ns > now.ns - kTimestampStep.ns && entry.changed < now + kPageTimeMax;
    put_entry(out, entry);
  }
  return out;
}

Result<std::string> SyncSource::blocks(FieldReader request) {
  if (tree_ == nullptr) return walk_is_lost();
  const std::string path(request.text());
  const uint64_t inode = request.number();
  const port::Extent range{request.number(), request.number()};
  if (!request.is_valid() || range.offset > node::kTarFileBytesMax || range.size > kSyncWindowBytes)
    return malformed_sync_message();
  Result<std::unique_ptr<port::File>> opened = tree_->open_regular(path, inode);
  if (!opened && has_vanished(opened.error())) return std::string();
  const std::unique_ptr<port::File> file = TRY(std::move(opened));
  std::string out;
  put_u64(out, range.offset > 0 || TRY(file->write_back()) ? 1 : 0);
  put_u64(out, TRY(next_data_offset(*file, range.offset + range.size)));
  const std::string window = TRY(read_window(*file, range));
  out.reserve(window.size() + 256);
  for (size_t at = 0; at < window.size(); at += kSyncBlockBytes) {
    const std::string_view digest = request.text();
    const std::string_view block = block_at(window, at);
    if (digest.empty() ? block.empty() : digest == block_digest(block)) continue;
    put_u64(out, at);
    put_text(out, block);
  }
  return out;
}

}  // namespace coracle::nodeapi
