// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/partial/planned_content.h"

#include <algorithm>

namespace coracle::node {

Result<> PlannedContent::next_chunk() {
  TRY(plan_.get(next_++, chunk_));
  if (chunk_.place == PlannedChunk::Place::kDuplicate) TRY(plan_.get(chunk_.source, chunk_));
  if (chunk_.place != PlannedChunk::Place::kLayer || chunk_.path.offset == opened_.path.offset)
    return {};
  if (chunk_.source >= sources_.names.size())
    return fail(Code::kCorrupt, "a temporary file is damaged");
  if (layer_ == nullptr || chunk_.source != opened_.source)
    layer_ = TRY(disk_.tree(sources_.store(chunk_.source).layer(sources_.names[chunk_.source])));
  const std::string path = TRY(plan_.path(chunk_.path));
  file_ = TRY(layer_->open(path, port::OpenMode::kRead, 0));
  opened_ = chunk_;
  return {};
}

Result<size_t> PlannedContent::read(char* out, size_t bytes) {
  if (chunk_.size == 0 && next_ == plan_.size()) return size_t{0};
  if (chunk_.size == 0) TRY(next_chunk());
  auto count = static_cast<size_t>(std::min<uint64_t>(bytes, chunk_.size));
  if (chunk_.place == PlannedChunk::Place::kZeros) {
    std::fill_n(out, count, '\0');
  } else {
    port::File& from = chunk_.place == PlannedChunk::Place::kLayer ? *file_ : spool_;
    count = TRY(from.read_at(chunk_.offset, out, count));
  }
  chunk_.offset += count;
  chunk_.size -= count;
  progress_.add(count);
  return count;
}

}  // namespace coracle::node
