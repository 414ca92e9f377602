// SPDX-License-Identifier: GPL-2.0-or-later
// Decompresses a stream whose format is recognized by its first bytes, as containerd does: media
// types are often wrong. gzip and zstd are supported; xz, bzip2 and lz4 are refused by name; all
// else passes unchanged.
#pragma once

#include <array>
#include <memory>
#include <string_view>

#include "archive/source.h"
#include "port/job_context.h"

namespace coracle::node {

inline constexpr size_t kCompressionMagicBytes = 10;
bool is_compressed(std::string_view first_bytes);

class Codec;

class DecompressedSource final : public ByteSource {
 public:
  // The window of zstd is charged to `job`, as far as it is filled.
  explicit DecompressedSource(ByteSource& from, port::JobContext* job = nullptr);
  ~DecompressedSource() override;
  Result<size_t> read(char* out, size_t bytes) override;

 private:
  struct Buffers {
    std::array<char, 32 * 1024> input;
    std::array<char, 64 * 1024> output;
  };
  Result<> detect();
  Result<bool> refill();  // false: the stream has ended

  ByteSource& from_;
  port::JobContext* job_;
  std::unique_ptr<Buffers> buffers_;
  std::unique_ptr<Codec> codec_;
  std::string_view input_;
  std::string_view output_;
};

}  // namespace coracle::node
