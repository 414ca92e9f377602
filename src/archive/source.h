// SPDX-License-Identifier: GPL-2.0-or-later
// Streams of bytes that a reader pulls: parts of a file, and what is being hashed. They are used on
// workers, and need a few buffers whatever the size of the image.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "pki/digest.h"
#include "port/disk.h"

namespace coracle::node {

class ByteSource {
 public:
  virtual ~ByteSource() = default;
  virtual Result<size_t> read(char* out, size_t bytes) = 0;  // 0: the end; may be short before it
  virtual Result<> skip(uint64_t bytes);                     // exactly; kCorrupt if it ends early
  virtual size_t memory_bytes() const { return 0; }          // that it holds beyond a few buffers
};

Result<> read_all(ByteSource& source,
                  char* out,
                  size_t bytes);  // exactly; kCorrupt if it ends early
Result<std::string> read_whole(ByteSource& source, size_t bytes_max);

class FileSource final : public ByteSource {
 public:
  FileSource(port::File& file, uint64_t offset, uint64_t size)
      : file_(file),
        at_(offset),
        left_(size) {}
  Result<size_t> read(char* out, size_t bytes) override;
  Result<> skip(uint64_t bytes) override;

 private:
  port::File& file_;
  uint64_t at_;
  uint64_t left_;
};

std::string digest_of(std::string_view bytes);  // "sha256:<hex>"

// Hashes and counts what passes.
class HashedSource final : public ByteSource {
 public:
  explicit HashedSource(ByteSource& from) : from_(from) {}
  Result<size_t> read(char* out, size_t bytes) override;
  Result<> drain();      // to the end, so that the digest is of everything
  std::string digest();  // "sha256:<hex>"; once, after the end
  uint64_t bytes() const { return bytes_; }

 private:
  ByteSource& from_;
  uint64_t bytes_ = 0;
  pki::Sha256 sha_;
};

}  // namespace coracle::node
