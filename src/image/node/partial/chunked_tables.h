// SPDX-License-Identifier: GPL-2.0-or-later
// The two tables at the end of a zstd:chunked layer, read as streams. The table of contents lists
// the chunks of each file, and the tar-split holds the rest of the tar stream. Neither is trusted,
// and the names and metadata in the table of contents are not used at all.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "archive/source.h"
#include "json/tree.h"

namespace coracle::node {

using ChunkDigest = std::array<char, 32>;
ChunkDigest finish_chunk_digest(pki::Sha256& hash);

struct LayerChunk {
  ChunkDigest digest = {};
  uint64_t size = 0;
  port::Extent frames;  // in the blob; empty for a run of zeros
};

// The objects at one depth of a JSON text.
class JsonObjectStream {
 public:
  JsonObjectStream(ByteSource& from, size_t depth) : from_(from), wanted_depth_(depth) {}
  Result<json::Node> next();  // valid until the next call; absent at the end
  // After the end: the document without these objects.
  Result<json::Node> remainder() { return tree_.parse(remainder_); }

 private:
  bool take_input();

  ByteSource& from_;
  const size_t wanted_depth_;
  std::array<char, 4096> buffer_;
  std::string_view unread_;  // of buffer_
  std::string object_;
  std::string remainder_;
  size_t depth_ = 0;
  size_t values_ = 0;  // in object_, roughly
  bool is_in_string_ = false;
  bool is_escaped_ = false;
  json::Tree tree_;
};

// The chunks of all files in order. Their frames do not overlap, and end by `frames_end`.
class TocReader {
 public:
  TocReader(ByteSource& text, uint64_t frames_end) : entries_(text, 2), frames_end_(frames_end) {}
  Result<bool> next(LayerChunk& chunk);    // false at the end
  Result<std::string> tar_split_digest();  // after the end; empty if the table states none

 private:
  JsonObjectStream entries_;
  const uint64_t frames_end_;
  json::Node entry_;  // the file's next chunk, if it has one
  uint64_t file_size_ = 0;
  uint64_t file_frames_end_ = 0;
  uint64_t position_ = 0;  // in the blob
};

// The tar stream, from a tar-split and the concatenated content of all files.
class AssembledTar final : public ByteSource {
 public:
  AssembledTar(ByteSource& tar_split, ByteSource& content)
      : entries_(tar_split, 0),
        content_(content) {}
  Result<size_t> read(char* out, size_t bytes) override;

 private:
  JsonObjectStream entries_;
  ByteSource& content_;
  std::string segment_;
  std::string_view unread_;  // of segment_
  uint64_t content_left_ = 0;
};

}  // namespace coracle::node
