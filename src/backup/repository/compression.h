// SPDX-License-Identifier: GPL-2.0-or-later
// zstd for blobs that fit in memory. Larger texts are written as several frames, and are read with
// node::DecompressedSource.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"

namespace coracle::backup {

// The result of each call is valid until the next one. Memory is taken at the first use.
class Zstd {
 public:
  Zstd();
  ~Zstd();
  Zstd(const Zstd&) = delete;
  Zstd& operator=(const Zstd&) = delete;

  std::string_view compress(std::string_view plain);
  Result<std::string_view> decompress(std::string_view frames, size_t plain_bytes);  // exactly

 private:
  struct Contexts;
  std::unique_ptr<Contexts> contexts_;
  std::string buffer_;
};

}  // namespace coracle::backup
