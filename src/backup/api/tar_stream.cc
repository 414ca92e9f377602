// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/tar_stream.h"

#include "archive/tar_header.h"

namespace coracle::backup {

Result<size_t> TarStream::read(char* out, size_t bytes) {
  while (framing_sent_ == framing_.size() && !has_ended_) {
    if (extent_ == entry_.extents.size()) {
      TRY(begin_entry());
      continue;
    }
    port::Extent& rest = entry_.extents[extent_];
    const std::string_view content = TRY(content_at(rest.offset));
    if (content.empty())
      return fail(Code::kCorrupt, entry_.name + " is shorter than its size says");
    const size_t count =
        content.copy(out, static_cast<size_t>(std::min<uint64_t>(bytes, rest.size)));
    rest = {rest.offset + count, rest.size - count};
    content_bytes_ += count;
    if (rest.size == 0) ++extent_;
    return count;
  }
  const size_t count = framing_.copy(out, bytes, framing_sent_);
  framing_sent_ += count;
  return count;
}

// Character devices are exempt, because the whiteouts of overlayfs all share one inode.
Result<> TarStream::resolve_hard_link() {
  if (entry_.links < 2 || entry_.type == node::TarType::kDirectory ||
      entry_.type == node::TarType::kCharacterDevice)
    return {};
  std::string identity;
  put_u64(identity, entry_.inode);
  put_u64(identity, entry_.file_system);
  std::string first = TRY(links_.find(identity));
  if (first.empty()) return links_.set(identity, entry_.name);
  entry_.type = node::TarType::kHardLink;
  entry_.link = std::move(first);
  entry_.size = 0;
  entry_.extents.clear();
  entry_.attributes.clear();
  return {};
}

Result<> TarStream::begin_entry() {
  extent_ = framing_sent_ = 0;
  framing_.assign(nodeapi::tar_padding(std::exchange(content_bytes_, 0)), '\0');
  has_ended_ = !TRY(next_entry(entry_));
  if (has_ended_) {
    framing_.append(2 * nodeapi::kTarBlockBytes, '\0');
    return {};
  }
  if (!entry_.is_sparse && entry_.size > 0) entry_.extents = {{0, entry_.size}};
  TRY(resolve_hard_link());
  framing_ += nodeapi::tar_header(entry_);
  return {};
}

}  // namespace coracle::backup
