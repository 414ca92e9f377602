// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/partial/chunk_plan.h"

#include "archive/layer.h"
#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr uint32_t kPlannedChunksMax = 4'000'000;
constexpr uint64_t kRangeOverheadBytes = 128;  // a part's header, or the tar header between files
constexpr uint64_t kSlotHashBits = ~uint64_t{UINT32_MAX};

}  // namespace

ChunkPlan::ChunkPlan(const ImportContext& context)
    : context_(context),
      path_(context.paths.temporary(context.worker.random())) {
  context.worker.random().fill(seed_.data(), seed_.size());
}

ChunkPlan::~ChunkPlan() {
  file_.reset();
  static_cast<void>(context_.disk.remove(path_));
}

Result<> ChunkPlan::read(TocReader& toc, uint64_t content_bytes_max) {
  file_ = TRY(context_.disk.open(path_, port::OpenMode::kCreate));
  PlannedChunk chunk;
  while (TRY(toc.next(chunk))) {
    if (size_ == kPlannedChunksMax) return fail(Code::kTooLarge, "the layer has too many chunks");
    content_bytes_ += chunk.size;
    if (content_bytes_ > content_bytes_max) return decompression_bomb(content_bytes_max);
    chunk.number = size_++;
    chunk.place = PlannedChunk::Place::kZeros;
    if (chunk.frames.size > 0) {
      chunk.place = PlannedChunk::Place::kMissing;
      missing_content_bytes_ += chunk.size;
      missing_download_bytes_ += chunk.frames.size + kRangeOverheadBytes;
    }
    TRY(context_.space.charge(sizeof(chunk)));
    TRY(put(chunk));
    file_bytes_ += sizeof(chunk);
  }
  return {};
}

Result<> ChunkPlan::build_index() {
  const size_t slots = size_t{size_} + size_ / 4 + 1;
  TRY(context_.worker.reserve_memory(slots * sizeof(uint64_t)));
  index_ = std::vector<uint64_t>(slots);
  PlannedChunk chunk;
  PlannedChunk first;
  for (uint32_t number = 0; number < size_; ++number) {
    TRY(get(number, chunk));
    if (chunk.place != PlannedChunk::Place::kMissing) continue;
    if (TRY(find(chunk.digest, first))) {
      chunk.place = PlannedChunk::Place::kDuplicate;
      chunk.source = first.number;
      TRY(set_found(chunk));
    } else {
      index_[free_slot_] = (hash(chunk.digest) & kSlotHashBits) | (number + 1);
    }
  }
  return {};
}

uint64_t ChunkPlan::hash(const ChunkDigest& digest) const {
  pki::Sha256 keyed;
  keyed.add({seed_.data(), seed_.size() / 2});  // This fits one block.
  keyed.add({digest.data(), digest.size()});
  return get_u64(keyed.finish().data());
}

Result<bool> ChunkPlan::find(const ChunkDigest& digest, PlannedChunk& chunk) {
  const uint64_t hashed = hash(digest);
  size_t slot = static_cast<uint32_t>(hashed) % index_.size();
  for (; index_[slot] != 0; slot = (slot + 1) % index_.size()) {
    if (((index_[slot] ^ hashed) & kSlotHashBits) != 0) continue;
    TRY(get(static_cast<uint32_t>(index_[slot]) - 1, chunk));
    if (chunk.digest == digest) return true;
  }
  free_slot_ = slot;
  return false;
}

Result<> ChunkPlan::get(uint32_t number, PlannedChunk& chunk) {
  TRY(context_.worker.check_cancelled());
  FileSource record(*file_, uint64_t{number} * sizeof(chunk), sizeof(chunk));
  return read_all(record, reinterpret_cast<char*>(&chunk), sizeof(chunk));
}

Result<> ChunkPlan::put(const PlannedChunk& chunk) {
  return file_->write_at(uint64_t{chunk.number} * sizeof(chunk),
                         {reinterpret_cast<const char*>(&chunk), sizeof(chunk)});
}

Result<> ChunkPlan::set_found(const PlannedChunk& chunk) {
  missing_content_bytes_ -= chunk.size;
  missing_download_bytes_ -= chunk.frames.size + kRangeOverheadBytes;
  return put(chunk);
}

Result<> ChunkPlan::add_path(std::string_view path, port::Extent& stored) {
  TRY(context_.space.charge(path.size()));
  stored = {file_bytes_, path.size()};
  file_bytes_ += path.size();
  return file_->write_at(stored.offset, path);
}

Result<std::string> ChunkPlan::path(port::Extent stored) {
  FileSource text(*file_, stored.offset, stored.size);
  return read_whole(text, static_cast<size_t>(stored.size));
}

}  // namespace coracle::node
