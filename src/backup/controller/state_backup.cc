// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/state_backup.h"

namespace coracle::backup {
namespace {

constexpr size_t kStateChunkBytesMin = 2 * 1024;
constexpr size_t kStateChunkBytesMax = 64 * 1024;
constexpr int kStateChunkBits = 13;

// Rows come and go, and shift all that follow. So the content decides where a chunk ends: at a
// rolling hash of its last 64 bytes.
class FileWriter {
 public:
  FileWriter(BlobWriter& blobs, std::string_view name, Wall time) : blobs_(blobs) {
    file_.name = name;
    file_.mode = 0600;
    file_.modified = time;
  }

  Result<> write(std::string_view bytes) {
    file_.size += bytes.size();
    for (const char byte : bytes) {
      chunk_ += byte;
      const uint64_t mixed = (static_cast<uint8_t>(byte) + 1U) * 0x9e3779b97f4a7c15;
      hash_ = 2 * hash_ + (mixed ^ mixed >> 29) * 0xbf58476d1ce4e5b9;
      const bool is_boundary =
          hash_ >> (64 - kStateChunkBits) == 0 && chunk_.size() >= kStateChunkBytesMin;
      if (is_boundary || chunk_.size() == kStateChunkBytesMax) TRY(end_chunk());
    }
    return {};
  }

  Result<> append_node(std::string& tree) {
    if (!chunk_.empty()) TRY(end_chunk());
    backup::append_node(tree, file_, content_);
    return {};
  }

 private:
  Result<> end_chunk() {
    content_.push_back(TRY(blobs_.add_plain(BlobType::kData, chunk_)));
    chunk_.clear();
    return {};
  }

  BlobWriter& blobs_;
  TreeNode file_;
  std::vector<Id> content_;
  std::string chunk_;
  uint64_t hash_ = 0;
};

}  // namespace

Result<Backup> back_up_state(SnapshotWriter& writer, RoundHost& host) {
  static_assert(kRevocationsFile < kStateFile);
  BlobWriter& blobs = writer.blobs();
  const Wall time = unix_time(writer.repository().store().now().seconds());
  FileWriter state(blobs, kStateFile, time);
  for (std::string piece; !(piece = TRY(host.read_state())).empty();) {
    TRY(state.write(piece));
    TRY(host.report_progress(blobs.uploaded_bytes()));
  }
  FileWriter revocations(blobs, kRevocationsFile, time);
  TRY(revocations.write(TRY(host.read_revocations())));
  std::string files(kTreeStart);
  TRY(revocations.append_node(files));
  TRY(state.append_node(files.append(",")));
  const Id directory = TRY(blobs.add_plain(BlobType::kTree, files.append(kTreeEnd)));
  const Id root = TRY(blobs.add_plain(BlobType::kTree,
                                      tree_with_one_node(path_directory(kStateSeries, directory))));
  return writer.write({.series = std::string(kStateSeries), .uid = {}, .tree = root, .time = time});
}

}  // namespace coracle::backup
