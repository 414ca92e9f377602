// SPDX-License-Identifier: GPL-2.0-or-later
// What the target of a move asks of its source. Messages consist of numbers, which are 64 bits in
// little-endian order, and of texts, which follow their length in 32 bits.
//
//   entries  request:  the number of the page; 0 starts a new walk
//            response: the next entries; none after the last one
//   blocks   request:  a path, its inode, an offset, a size, and the digest of each block there
//            response: nothing if the file has vanished. Otherwise whether its time of change is
//                      reliable, where its next data are, and the offset in the window and the
//                      content of each block that differs
#pragma once

#include <string>
#include <string_view>

#include "archive/tree_walk.h"

namespace coracle::nodeapi {

inline constexpr std::string_view kEntriesRequest = "entries";
inline constexpr std::string_view kBlocksRequest = "blocks";
inline constexpr size_t kSyncBlockBytes = 32 * 1024;
inline constexpr size_t kSyncWindowBytes = 16 * kSyncBlockBytes;  // of one request
inline constexpr size_t kSyncResponseBytesMax = kSyncWindowBytes + 4096;

class SyncPeer {
 public:
  virtual Result<std::string> ask(std::string_view request, std::string_view body) = 0;

 protected:
  ~SyncPeer() = default;
};

// Beyond the end it returns zeros and empty texts, and is no longer valid.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}
  uint64_t number();
  std::string_view text();
  bool at_end() const { return rest_.empty(); }
  bool is_valid() const { return is_valid_; }

 private:
  std::string_view take(size_t bytes);

  std::string_view rest_;
  bool is_valid_ = true;
};

void put_entry(std::string& out, const ClaimEntry& entry);
bool read_entry(FieldReader& fields, ClaimEntry& entry);  // false: it is malformed
Error malformed_sync_message();

// Holes and what lies beyond the end of the file read as zeros.
Result<std::string> read_window(port::File& file, port::Extent window);
// Where the file has data from `offset` on; UINT64_MAX if it has none.
Result<uint64_t> next_data_offset(port::File& file, uint64_t offset);
// The block at `offset` of a window, without the zeros at its end.
std::string_view block_at(std::string_view window, size_t offset);
std::string block_digest(std::string_view block);  // SHA-256; empty for an empty block

}  // namespace coracle::nodeapi
