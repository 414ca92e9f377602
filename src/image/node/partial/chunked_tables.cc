// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/partial/chunked_tables.h"

#include <algorithm>

#include "api/pod/image_name.h"
#include "archive/tar.h"
#include "base/bytes.h"
#include "image/api/store_paths.h"

namespace coracle::node {
namespace {

constexpr size_t kTableEntryBytesMax = 128 * 1024;
constexpr size_t kTableEntryValuesMax = 1024;
constexpr size_t kTableRemainderBytesMax = 4096;
constexpr int64_t kTarSplitFile = 1;
constexpr int64_t kTarSplitSegment = 2;

Error invalid_table(std::string_view cause) {
  return fail(Code::kCorrupt, join({"invalid zstd:chunked table: ", cause}));
}

// A negative number becomes too large for every check.
uint64_t unsigned_field(json::Node entry, std::string_view name) {
  return static_cast<uint64_t>(entry[name].integer());
}

}  // namespace

ChunkDigest finish_chunk_digest(pki::Sha256& hash) {
  ChunkDigest digest;
  hash.finish().copy(digest.data(), digest.size());
  return digest;
}

// Returns whether object_ is complete.
bool JsonObjectStream::take_input() {
  while (!unread_.empty()) {
    const size_t before = depth_;
    const char first = unread_.front();
    size_t count = 1;
    if (is_escaped_) {
      is_escaped_ = false;
    } else if (first == '"') {
      is_in_string_ = !is_in_string_;
    } else if (is_in_string_) {
      is_escaped_ = first == '\\';
      const std::string_view text = unread_.substr(0, unread_.find('"'));
      if (!is_escaped_) count = std::min(text.find('\\'), text.size());
    } else if (first == '{' || first == '[') {
      ++depth_;
      ++values_;
    } else if ((first == '}' || first == ']') && depth_ > 0) {
      --depth_;
    } else if (first == ',') {
      ++values_;
    }
    if (std::max(before, depth_) > wanted_depth_)
      object_.append(unread_.data(), count);
    else if (std::min(before, depth_) < wanted_depth_)
      remainder_.append(unread_.data(), count);
    unread_.remove_prefix(count);
    if (before > depth_ && depth_ == wanted_depth_) return true;
  }
  return false;
}

Result<json::Node> JsonObjectStream::next() {
  object_.clear();
  values_ = 0;
  while (!take_input()) {
    if (object_.size() > kTableEntryBytesMax || values_ > kTableEntryValuesMax ||
        remainder_.size() > kTableRemainderBytesMax)
      return invalid_table("an entry is too large");
    const size_t got = TRY(from_.read(buffer_.data(), buffer_.size()));
    unread_ = {buffer_.data(), got};
    if (!unread_.empty()) continue;
    if (depth_ > 0) return invalid_table("it is truncated");
    return json::Node();
  }
  if (remainder_.size() > kTableRemainderBytesMax) return invalid_table("an entry is too large");
  return tree_.parse(object_);
}

// A file's entry also describes its first chunk. A chunk's frames end where the next one's begin.
Result<bool> TocReader::next(LayerChunk& chunk) {
  uint64_t start = unsigned_field(entry_, "chunkOffset");
  while (!entry_) {
    const json::Node file = TRY(entries_.next());
    if (!file) return false;
    file_size_ = unsigned_field(file, "size");
    file_frames_end_ = unsigned_field(file, "endOffset");
    if (file["type"].string() == "reg" && file_size_ > 0) entry_ = file;
  }
  chunk.size = unsigned_field(entry_, "chunkSize");
  if (chunk.size == 0) chunk.size = file_size_ - start;
  if (file_size_ > kTarFileBytesMax || chunk.size > file_size_ - start)
    return invalid_table("a chunk has the wrong size");
  const std::string_view digest = entry_["chunkDigest"].string(entry_["digest"].string());
  if (!api::is_sha256_digest(digest)) return invalid_table("a chunk has no sha256 digest");
  from_hex(digest_hex(digest)).value_or("").copy(chunk.digest.data(), chunk.digest.size());
  const bool is_zeros = entry_["chunkType"].string() == "zeros";
  const uint64_t offset = unsigned_field(entry_, "offset");
  uint64_t end = file_frames_end_;
  entry_ = {};
  start += chunk.size;
  if (start < file_size_) {
    entry_ = TRY(entries_.next());
    if (entry_["type"].string() != "chunk" || unsigned_field(entry_, "chunkOffset") != start)
      return invalid_table("a chunk is missing");
    end = unsigned_field(entry_, "offset");
  }
  if (offset < position_ || end <= offset || end > frames_end_)
    return invalid_table("a chunk has the wrong offset");
  position_ = end;
  chunk.frames = {offset, is_zeros ? 0 : end - offset};
  return true;
}

Result<std::string> TocReader::tar_split_digest() {
  const json::Node root = TRY(entries_.remainder());
  if (root["version"].integer() != 1) return invalid_table("its version is not 1");
  return std::string(root["tarSplitDigest"].string());
}

Result<size_t> AssembledTar::read(char* out, size_t bytes) {
  while (unread_.empty() && content_left_ == 0) {
    const json::Node entry = TRY(entries_.next());
    if (!entry) return size_t{0};
    if (entry["type"].integer() == kTarSplitFile) {
      content_left_ = unsigned_field(entry, "size");
      continue;
    }
    std::optional<std::string> segment = from_base64(entry["payload"].string());
    if (entry["type"].integer() != kTarSplitSegment || !segment)
      return invalid_table("an entry is neither a file nor a segment");
    unread_ = segment_ = std::move(*segment);
  }
  if (content_left_ == 0) {
    const size_t count = unread_.copy(out, bytes);
    unread_.remove_prefix(count);
    return count;
  }
  const auto count = static_cast<size_t>(std::min<uint64_t>(bytes, content_left_));
  TRY(read_all(content_, out, count));
  content_left_ -= count;
  return count;
}

}  // namespace coracle::node
