// SPDX-License-Identifier: GPL-2.0-or-later
// The input is read as a table of contents, a tar-split, a multipart response and a file to split.
#include "image/node/partial/chunk_splitter.h"
#include "image/node/partial/chunked_tables.h"
#include "image/node/partial/range_parts.h"
#include "tests/unit/archive/string_source.h"
#include "tests/unit/archive/tar_writer.h"

namespace coracle::node {
namespace {

template <class T>
bool has_more(const Result<T>& read) {
  return read && *read;
}

void read_toc(const std::string& input) {
  constexpr uint64_t kFramesEnd = 100'000;
  StringSource text(input);
  TocReader toc(text, kFramesEnd);
  uint64_t end = 0;
  for (LayerChunk chunk; has_more(toc.next(chunk));) {
    ASSERT(chunk.size > 0 && chunk.size <= kTarFileBytesMax && chunk.frames.offset >= end);
    end = chunk.frames.offset + chunk.frames.size;
    ASSERT(end >= chunk.frames.offset && end <= kFramesEnd);
  }
  static_cast<void>(toc.tar_split_digest());
}

void read_tar_split(const std::string& input) {
  StringSource text(input);
  StringSource content(input);
  AssembledTar tar(text, content);
  const Result<std::string> whole = read_whole(tar, SIZE_MAX);
  ASSERT(!whole || whole->size() <= 2 * input.size());
}

void read_parts(const std::string& input) {
  StringSource body(input);
  RangeParts parts(body, "");
  char out[3];
  for (uint64_t offset = 0; has_more(parts.read_at(offset, out, sizeof(out)));)
    offset += 10;
  parts.finish();
}

void split_file(const std::string& input) {
  const std::string file = std::string(input.size() % 8 == 0 ? 64'000 : 0, '\0') + input;
  StringSource source(tar_entry("f", file));
  TarReader tar(source);
  TarEntry entry;
  ASSERT(tar.next(entry));
  ChunkSplitter splitter(tar);
  splitter.begin_file();
  std::string joined(file.size(), '\0');
  for (ChunkSplitter::Piece piece; splitter.next(piece).value();)
    joined.replace(static_cast<size_t>(piece.offset), piece.bytes.size(), piece.bytes);
  ASSERT(joined == file);
}

}  // namespace
}  // namespace coracle::node

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
  const std::string input(reinterpret_cast<const char*>(bytes), size);
  coracle::node::read_toc(input);
  coracle::node::read_tar_split(input);
  coracle::node::read_parts(input);
  coracle::node::split_file(input);
  return 0;
}
