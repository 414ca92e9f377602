// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/partial/chunk_splitter.h"

#include <algorithm>
#include <cstring>

namespace coracle::node {
namespace {

constexpr size_t kSplitBufferBytes = 64 * 1024;
constexpr size_t kZeroRunMin = 1024;
constexpr uint32_t kRollingBias = 31;
constexpr uint32_t kBoundaryBits = 0xffff;

size_t leading_zeros(std::string_view bytes) {
  return std::min(bytes.find_first_not_of('\0'), bytes.size());
}

// Where the first run of zeros begins, or npos. A window is checked from its end, so most bytes are
// never looked at.
size_t find_zero_run(std::string_view bytes) {
  for (size_t start = 0; bytes.size() - start >= kZeroRunMin;) {
    const size_t other = bytes.substr(start, kZeroRunMin).find_last_not_of('\0');
    if (other == std::string_view::npos) return start;
    start += other + 1;
  }
  return std::string_view::npos;
}

}  // namespace

ChunkSplitter::ChunkSplitter(TarReader& tar) : tar_(tar), buffer_(kSplitBufferBytes, '\0') {}

void ChunkSplitter::begin_file() {
  unread_ = std::string_view(buffer_).substr(0, 0);
  offset_ = 0;
  is_read_ = false;
  reset_checksum();
}

void ChunkSplitter::reset_checksum() {
  window_.fill(0);
  sum_ = kWindowBytes * kRollingBias;
  weighted_sum_ = sum_ * uint32_t{kWindowBytes - 1};
}

Result<> ChunkSplitter::fill() {
  if (is_read_ || unread_.size() > kZeroRunMin) return {};
  size_t size = unread_.size();
  std::memmove(buffer_.data(), unread_.data(), size);
  while (!is_read_ && size < buffer_.size()) {
    const size_t got = TRY(tar_.read(buffer_.data() + size, buffer_.size() - size));
    size += got;
    is_read_ = got == 0;
  }
  unread_ = {buffer_.data(), size};
  return {};
}

Result<> ChunkSplitter::skip_zeros() {
  while (const size_t zeros = leading_zeros(unread_)) {
    unread_.remove_prefix(zeros);
    offset_ += zeros;
    TRY(fill());
  }
  reset_checksum();
  return {};
}

// Returns how many of the next `limit` bytes belong to the current chunk.
size_t ChunkSplitter::roll(size_t limit, bool& ends_chunk) {
  // The loop works on copies, which stay in registers.
  uint32_t sum = sum_;
  uint32_t weighted = weighted_sum_;
  const char* bytes = unread_.data();
  uint8_t* window = window_.data();
  const auto phase = static_cast<size_t>(offset_ % kWindowBytes);
  size_t count = 0;
  do {
    uint8_t& oldest = window[(phase + count) % kWindowBytes];
    const auto newest = static_cast<uint8_t>(bytes[count++]);
    sum += uint32_t{newest} - oldest;
    weighted += sum - uint32_t{kWindowBytes} * (oldest + kRollingBias);
    oldest = newest;
  } while ((weighted & kBoundaryBits) != kBoundaryBits && count < limit);
  ends_chunk = (weighted & kBoundaryBits) == kBoundaryBits;
  sum_ = sum;
  weighted_sum_ = weighted;
  return count;
}

Result<bool> ChunkSplitter::next(Piece& piece) {
  TRY(fill());
  if (leading_zeros(unread_) >= kZeroRunMin) TRY(skip_zeros());
  if (unread_.empty()) return false;
  const size_t run = find_zero_run(unread_);
  const bool has_end = is_read_ || run != std::string_view::npos;
  // A run may begin in the last bytes of the buffer.
  const size_t limit = has_end ? std::min(run, unread_.size()) : unread_.size() - kZeroRunMin;
  const size_t count = roll(limit, piece.ends_chunk);
  piece.ends_chunk = piece.ends_chunk || (has_end && count == limit);
  piece.bytes = unread_.substr(0, count);
  piece.offset = offset_;
  unread_.remove_prefix(count);
  offset_ += count;
  return true;
}

}  // namespace coracle::node
