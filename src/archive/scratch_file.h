// SPDX-License-Identifier: GPL-2.0-or-later
// Temporary bytes of any amount in bounded memory. They stay in memory up to a limit, and then move
// to a file without a name, so small jobs write nothing to the flash. All calls may block.
#pragma once

#include <memory>
#include <string>

#include "archive/source.h"
#include "port/disk.h"

namespace coracle::node {

// Where temporary files go.
struct ScratchSpace {
  port::Disk& disk;
  std::string directory;
};

// The bytes of a plain struct, for a file that only this program reads.
template <class Value>
std::string_view bytes_of(const Value& value) {
  static_assert(std::is_trivially_copyable_v<Value>);
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

class ScratchFile {
 public:
  ScratchFile() = default;  // It stays in memory.
  ScratchFile(ScratchSpace space, size_t memory_bytes_max)
      : disk_(&space.disk),
        directory_(std::move(space.directory)),
        memory_bytes_max_(memory_bytes_max) {}
  // The first `size` bytes of an existing file, which are only read.
  ScratchFile(std::unique_ptr<port::File> file, uint64_t size)
      : file_(std::move(file)),
        file_bytes_(size) {}

  uint64_t size() const { return file_bytes_ + tail_.size(); }
  Result<> append(std::string_view bytes);
  Result<> grow(uint64_t new_size);  // with zeros
  Result<> truncate(uint64_t new_size);
  void hide_end(uint64_t new_size) { file_bytes_ = new_size; }  // of an existing file

  // These stay within size().
  Result<> read_at(uint64_t offset, char* out, size_t bytes) const;
  Result<> write_at(uint64_t offset, std::string_view bytes);
  Result<std::string> read_text(uint64_t offset, size_t bytes) const;
  template <class Value>
  Result<Value> read_value(uint64_t offset) const {
    Value value{};
    TRY(read_at(offset, reinterpret_cast<char*>(&value), bytes_of(value).size()));
    return value;
  }

  // Passes the range to `take` in pieces. That returns a Result<>.
  template <class Take>
  Result<> for_each_piece(uint64_t offset, uint64_t end, Take take) const {
    constexpr uint64_t kPieceBytes = 64 * 1024;
    for (std::string piece; offset < std::min(end, file_bytes_); offset += piece.size()) {
      piece.resize(static_cast<size_t>(std::min(kPieceBytes, std::min(end, file_bytes_) - offset)));
      TRY(read_at(offset, piece.data(), piece.size()));
      TRY(take(std::string_view(piece)));
    }
    if (offset >= end) return {};
    return take(std::string_view(tail_).substr(static_cast<size_t>(offset - file_bytes_),
                                               static_cast<size_t>(end - offset)));
  }
  template <class Take>
  Result<> for_each_piece(Take take) const {
    return for_each_piece(0, size(), std::move(take));
  }

 private:
  Result<> flush();
  size_t bytes_in_file(uint64_t offset, size_t bytes) const;

  port::Disk* disk_ = nullptr;
  std::string directory_;
  size_t memory_bytes_max_ = SIZE_MAX;
  std::unique_ptr<port::File> file_;
  uint64_t file_bytes_ = 0;
  std::string tail_;  // follows the bytes in the file
};

// Reads a range of a ScratchFile in order, through a small buffer.
class ScratchReader final : public ByteSource {
 public:
  explicit ScratchReader(const ScratchFile& file) : ScratchReader(file, 0, file.size()) {}
  ScratchReader(const ScratchFile& file, uint64_t offset, uint64_t end)
      : file_(file),
        offset_(offset),
        end_(end) {}

  Result<size_t> read(char* out, size_t bytes) override;
  uint64_t offset() const { return offset_; }
  void seek(uint64_t offset) { offset_ = offset; }
  bool at_end() const { return offset_ >= end_; }

 private:
  const ScratchFile& file_;
  uint64_t offset_;
  const uint64_t end_;
  std::string buffer_;
  uint64_t buffer_offset_ = 0;
};

}  // namespace coracle::node
