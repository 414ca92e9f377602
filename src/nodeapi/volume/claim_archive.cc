// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/volume/claim_archive.h"

#include <algorithm>
#include <utility>

#include "nodeapi/volume/tar_header.h"

namespace coracle::nodeapi {

Result<size_t> ClaimArchive::read(char* out, size_t bytes) {
  while (framing_sent_ == framing_.size() && !has_ended_) {
    if (extent_ < entry_.extents.size()) return read_content(out, bytes);
    TRY(begin_entry());
  }
  const size_t count = framing_.copy(out, bytes, framing_sent_);
  framing_sent_ += count;
  return count;
}

Result<> ClaimArchive::begin_entry() {
  file_.reset();
  extent_ = framing_sent_ = 0;
  framing_.assign(tar_padding(std::exchange(content_bytes_, 0)), '\0');
  has_ended_ = !TRY(walk_.next(entry_));
  if (has_ended_) {
    // The files of a directory that was renamed and is being removed have only seemed to vanish.
    const Result<port::FileStat> now = disk_.stat(path_);
    if (!now || now->inode != TRY(tree_->stat("")).inode)
      return fail(Code::kConflict, "the claim was moved or replaced during the export");
    framing_.append(2 * kTarBlockBytes, '\0');
    return {};
  }
  if (entry_.size > 0) {
    Result<std::unique_ptr<port::File>> file = tree_->open_regular(entry_.name, entry_.inode);
    if (!file && has_vanished(file.error())) {
      walk_.repeat_last();
      return {};
    }
    file_ = TRY(std::move(file));
    TRY(find_extents());
  }
  framing_ += tar_header(entry_);
  return {};
}

// If there are more extents than an import accepts, the smallest holes are stored as zeros. GNU tar
// needs all extents but the last to be whole blocks.
Result<> ClaimArchive::find_extents() {
  std::vector<node::TarExtent>& extents = entry_.extents;
  uint64_t hole_min = kTarBlockBytes;
  for (uint64_t at = 0; at < entry_.size;) {
    const port::Extent data =
        entry_.is_sparse ? TRY(file_->next_data(at)) : port::Extent{0, entry_.size};
    if (data.size == 0 || data.offset >= entry_.size) break;
    const uint64_t start = data.offset - data.offset % kTarBlockBytes;
    if (extents.empty() || start - at >= hole_min) extents.push_back({start, 0});
    at = data.offset + data.size;
    at = std::min(at + tar_padding(at), entry_.size);
    extents.back().size = at - extents.back().offset;
    if (extents.size() < node::kTarExtentsMax) continue;
    extents.clear();
    at = 0;
    hole_min = std::max<uint64_t>(hole_min * 2, 8192);
  }
  return {};
}

Result<size_t> ClaimArchive::read_content(char* out, size_t bytes) {
  node::TarExtent& rest = entry_.extents[extent_];
  const auto count = static_cast<size_t>(std::min<uint64_t>(bytes, rest.size));
  const size_t got = TRY(file_->read_at(rest.offset, out, count));
  std::fill(out + got, out + count, '\0');
  rest = {rest.offset + count, rest.size - count};
  content_bytes_ += count;
  if (rest.size == 0) ++extent_;
  return count;
}

}  // namespace coracle::nodeapi
