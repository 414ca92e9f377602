// SPDX-License-Identifier: GPL-2.0-or-later
// How files are cut into blobs. A chunk has a fixed place, because databases change their pages in
// place. Chunks grow with their offset, which keeps the list of a large file short.
#pragma once

#include <algorithm>
#include <optional>

#include "backup/api/protocol.h"
#include "backup/repository/tree.h"

namespace coracle::backup {

// The chunk that holds the byte at `offset` of a file.
inline port::Extent chunk_at(uint64_t offset, uint64_t file_size) {
  constexpr uint64_t kMiB = 1024 * 1024;
  const uint64_t size = offset < 256 * kMiB    ? 64 * 1024
                        : offset < 2048 * kMiB ? 256 * 1024
                                               : kChunkBytesMax;
  const uint64_t start = offset - offset % size;
  return {start, std::min(size, file_size - start)};
}

// The chunks of a file that are not wholly in a hole.
class DataChunks {
 public:
  explicit DataChunks(const TreeNode& file) : file_(file) {}

  std::optional<port::Extent> next() {
    const std::vector<port::Extent>& extents = file_.extents;
    while (extent_ < extents.size() && extents[extent_].offset + extents[extent_].size <= offset_)
      ++extent_;
    if (file_.is_sparse)
      offset_ = extent_ < extents.size() ? std::max(offset_, extents[extent_].offset) : file_.size;
    if (offset_ >= file_.size) return std::nullopt;
    const port::Extent chunk = chunk_at(offset_, file_.size);
    offset_ = chunk.offset + chunk.size;
    return chunk;
  }

 private:
  const TreeNode& file_;
  size_t extent_ = 0;
  uint64_t offset_ = 0;
};

}  // namespace coracle::backup
