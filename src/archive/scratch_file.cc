// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/scratch_file.h"

#include <algorithm>

namespace coracle::node {
namespace {

constexpr size_t kScratchWriteBytes = 64 * 1024;  // are gathered once there is a file
constexpr size_t kScratchReadBytes = 16 * 1024;

}  // namespace

Result<> ScratchFile::flush() {
  if (file_ == nullptr) file_ = TRY(disk_->open_temporary(directory_));
  TRY(file_->write_at(file_bytes_, tail_));
  file_bytes_ += tail_.size();
  tail_.clear();
  if (tail_.capacity() > 2 * kScratchWriteBytes) std::string().swap(tail_);
  return {};
}

Result<> ScratchFile::append(std::string_view bytes) {
  const size_t limit = file_bytes_ == 0 ? memory_bytes_max_ : kScratchWriteBytes;
  if (tail_.size() + bytes.size() > limit) TRY(flush());
  if (bytes.size() > limit) {
    TRY(file_->write_at(file_bytes_, bytes));
    file_bytes_ += bytes.size();
    return {};
  }
  // Pages that are never touched take no memory, whereas doubling would copy and could overshoot.
  if (disk_ != nullptr &&
      tail_.size() + bytes.size() > std::max(tail_.capacity(), kScratchReadBytes))
    tail_.reserve(limit);
  tail_ += bytes;
  return {};
}

Result<> ScratchFile::grow(uint64_t new_size) {
  if (file_bytes_ == 0 && new_size <= memory_bytes_max_) {
    tail_.resize(static_cast<size_t>(new_size));
    return {};
  }
  TRY(flush());
  TRY(file_->truncate(new_size));
  file_bytes_ = new_size;
  return {};
}

Result<> ScratchFile::truncate(uint64_t new_size) {
  if (new_size < file_bytes_) {
    TRY(file_->truncate(new_size));
    file_bytes_ = new_size;
  }
  tail_.resize(static_cast<size_t>(new_size - file_bytes_));
  return {};
}

size_t ScratchFile::bytes_in_file(uint64_t offset, size_t bytes) const {
  ASSERT(offset + bytes <= size());
  return static_cast<size_t>(
      std::min<uint64_t>(bytes, file_bytes_ - std::min(offset, file_bytes_)));
}

Result<> ScratchFile::read_at(uint64_t offset, char* out, size_t bytes) const {
  const size_t head = bytes_in_file(offset, bytes);
  if (head > 0 && TRY(file_->read_at(offset, out, head)) != head)
    return fail(Code::kCorrupt, "a temporary file is shorter than what was written to it");
  if (head < bytes)
    tail_.copy(out + head, bytes - head, static_cast<size_t>(offset + head - file_bytes_));
  return {};
}

Result<std::string> ScratchFile::read_text(uint64_t offset, size_t bytes) const {
  std::string text(bytes, '\0');
  TRY(read_at(offset, text.data(), bytes));
  return text;
}

Result<> ScratchFile::write_at(uint64_t offset, std::string_view bytes) {
  const size_t head = bytes_in_file(offset, bytes.size());
  if (head > 0) TRY(file_->write_at(offset, bytes.substr(0, head)));
  if (head < bytes.size())
    bytes.copy(&tail_[static_cast<size_t>(offset + head - file_bytes_)], bytes.size(), head);
  return {};
}

Result<size_t> ScratchReader::read(char* out, size_t bytes) {
  if (at_end()) return size_t{0};
  if (offset_ < buffer_offset_ || offset_ >= buffer_offset_ + buffer_.size()) {
    buffer_.resize(static_cast<size_t>(std::min<uint64_t>(kScratchReadBytes, end_ - offset_)));
    buffer_offset_ = offset_;
    TRY(file_.read_at(offset_, buffer_.data(), buffer_.size()));
  }
  const size_t count = buffer_.copy(out, bytes, static_cast<size_t>(offset_ - buffer_offset_));
  offset_ += count;
  return count;
}

}  // namespace coracle::node
