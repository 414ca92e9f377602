// SPDX-License-Identifier: GPL-2.0-or-later
// Splits a file where the zstd:chunked writer of skopeo and podman does: by bup's rolling checksum,
// and around runs of zeros. Any stored layer can thus supply chunks, whatever format it came in.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "archive/tar.h"

namespace coracle::node {

class ChunkSplitter {
 public:
  struct Piece {
    std::string_view bytes;  // valid until the next call
    uint64_t offset = 0;     // in the file
    bool ends_chunk = false;
  };

  explicit ChunkSplitter(TarReader& tar);
  void begin_file();  // the reader's current entry
  // False at the end of the file. Runs of zeros are left out.
  Result<bool> next(Piece& piece);

 private:
  static constexpr size_t kWindowBytes = 64;
  void reset_checksum();
  Result<> fill();
  Result<> skip_zeros();
  size_t roll(size_t limit, bool& ends_chunk);

  TarReader& tar_;
  std::string buffer_;
  std::string_view unread_;  // of buffer_
  uint64_t offset_ = 0;      // of unread_ in the file
  bool is_read_ = false;     // unread_ reaches the end of the file
  std::array<uint8_t, kWindowBytes> window_{};
  uint32_t sum_ = 0;
  uint32_t weighted_sum_ = 0;
};

}  // namespace coracle::node
