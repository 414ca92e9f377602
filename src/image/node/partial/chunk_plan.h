// SPDX-License-Identifier: GPL-2.0-or-later
// The chunks of the layer that is being pulled, and where each one has been found. They are kept in
// a temporary file, so a chunk costs 10 bytes of memory, and only during the search.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "image/node/partial/chunked_tables.h"
#include "image/node/store/layer_import.h"

namespace coracle::node {

struct PlannedChunk : LayerChunk {
  enum class Place : uint8_t { kMissing, kZeros, kDuplicate, kSpool, kLayer };
  Place place = Place::kMissing;
  uint32_t number = 0;  // in the plan
  uint32_t source = 0;  // kDuplicate: the number of the first such chunk; kLayer: of the layer
  uint64_t offset = 0;  // in the spool, or in the layer's file
  port::Extent path;    // of the layer's file; see ChunkPlan::add_path()
};

class ChunkPlan {
 public:
  explicit ChunkPlan(const ImportContext& context);
  ~ChunkPlan();
  ChunkPlan(const ChunkPlan&) = delete;
  ChunkPlan& operator=(const ChunkPlan&) = delete;

  Result<> read(TocReader& toc, uint64_t content_bytes_max);
  Result<> build_index();  // also finds the duplicates
  void drop_index() { index_ = std::vector<uint64_t>(); }
  // The first chunk with this digest. It needs the index.
  Result<bool> find(const ChunkDigest& digest, PlannedChunk& chunk);
  Result<> get(uint32_t number, PlannedChunk& chunk);
  Result<> set_found(const PlannedChunk& chunk);  // which was missing
  Result<> add_path(std::string_view path, port::Extent& stored);
  Result<std::string> path(port::Extent stored);

  uint32_t size() const { return size_; }
  uint64_t content_bytes() const { return content_bytes_; }
  uint64_t missing_content_bytes() const { return missing_content_bytes_; }
  uint64_t missing_download_bytes() const { return missing_download_bytes_; }  // an estimate

 private:
  Result<> put(const PlannedChunk& chunk);
  uint64_t hash(const ChunkDigest& digest) const;

  ImportContext context_;
  const std::string path_;
  std::unique_ptr<port::File> file_;  // the chunks, then the paths
  uint64_t file_bytes_ = 0;
  uint32_t size_ = 0;
  uint64_t content_bytes_ = 0;
  uint64_t missing_content_bytes_ = 0;
  uint64_t missing_download_bytes_ = 0;
  // Open addressing. A slot has the upper half of the hash, and the chunk's number plus one.
  std::vector<uint64_t> index_;
  size_t free_slot_ = 0;  // at which the last find() has failed
  ChunkDigest seed_;      // The image chooses the digests, and must not choose the slots.
};

}  // namespace coracle::node
