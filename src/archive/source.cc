// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/source.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"

namespace coracle::node {

Result<> ByteSource::skip(uint64_t bytes) {
  std::array<char, 8192> buffer;
  while (bytes > 0) {
    const size_t part = static_cast<size_t>(std::min<uint64_t>(bytes, buffer.size()));
    TRY(read_all(*this, buffer.data(), part));
    bytes -= part;
  }
  return {};
}

Result<> read_all(ByteSource& source, char* out, size_t bytes) {
  while (bytes > 0) {
    const size_t got = TRY(source.read(out, bytes));
    if (got == 0) return fail(Code::kCorrupt, "unexpected end of archive");
    out += got;
    bytes -= got;
  }
  return {};
}

Result<std::string> read_whole(ByteSource& source, size_t bytes_max) {
  std::string all;
  std::array<char, 8192> buffer;
  while (true) {
    const size_t got = TRY(source.read(buffer.data(), buffer.size()));
    if (got == 0) return all;
    if (all.size() + got > bytes_max)
      return fail(Code::kTooLarge, "part of the archive is too large");
    all.append(buffer.data(), got);
  }
}

Result<size_t> FileSource::read(char* out, size_t bytes) {
  const size_t want = static_cast<size_t>(std::min<uint64_t>(bytes, left_));
  if (want == 0) return size_t{0};
  const size_t got = TRY(file_.read_at(at_, out, want));
  at_ += got;
  left_ -= got;
  return got;
}

Result<> FileSource::skip(uint64_t bytes) {
  if (bytes > left_) return fail(Code::kCorrupt, "unexpected end of archive");
  at_ += bytes;
  left_ -= bytes;
  return {};
}

std::string digest_of(std::string_view bytes) {
  return join({"sha256:", hex(pki::sha256(bytes))});
}

Result<size_t> HashedSource::read(char* out, size_t bytes) {
  const size_t got = TRY(from_.read(out, bytes));
  sha_.add({out, got});
  bytes_ += got;
  return got;
}

Result<> HashedSource::drain() {
  std::array<char, 16384> buffer;
  while (TRY(read(buffer.data(), buffer.size())) > 0) {
  }
  return {};
}

std::string HashedSource::digest() {
  return join({"sha256:", hex(sha_.finish())});
}

}  // namespace coracle::node
