// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/spool.h"

namespace coracle::backup {
namespace {

constexpr size_t kSpoolMemoryBytes = 256 * 1024;
constexpr uint64_t kCloneAlignment = 64 * 1024;

}  // namespace

// The copies go where there is more room, and never take the disk to the threshold of eviction.
Spool::Spool(const node::ScratchSpace& data,
             const std::string& claim,
             const node::Thresholds& eviction) {
  port::Disk& disk = data.disk;
  if (!claim.empty()) {
    if (Result<std::unique_ptr<port::File>> file = disk.open_temporary(claim))
      clones_ = std::move(*file);
  }
  for (const std::string& directory :
       {data.directory, clones_ != nullptr ? claim : data.directory}) {
    const node::SpaceReserve reserve =
        node::space_reserve(disk, {.directory = directory, .eviction = eviction});
    const Result<port::Space> space = disk.space(directory);
    const bool is_usable = space && !(space->is_in_memory && directory == claim);
    const uint64_t room =
        is_usable ? space->available - std::min(space->available, reserve.bytes) : 0;
    if (copies_ && room / 2 <= room_) continue;
    room_ = room;
    copies_.emplace(node::ScratchSpace{disk, directory}, kSpoolMemoryBytes);
    guard_.emplace(disk, directory, reserve);
  }
}

std::optional<uint64_t> Spool::clone(port::File& file) {
  if (clones_ == nullptr) return std::nullopt;
  const uint64_t place = clones_end_;
  const Result<uint64_t> end =
      clones_->clone_from(file, place) ? clones_->size() : fail(Code::kIo, {});
  if (!end && place == 0) clones_.reset();
  if (!end) return std::nullopt;
  clones_end_ = (std::max(*end, place) / kCloneAlignment + 1) * kCloneAlignment;
  return place;
}

void Spool::copy(Chunk& chunk, std::string_view bytes, const Chunk& predecessor) {
  if (predecessor.has(Chunk::kCopied) && predecessor.size == bytes.size()) {
    chunk.place = predecessor.place;
    if (copies_->write_at(chunk.place, bytes)) chunk.flags |= Chunk::kCopied;
    return;
  }
  chunk.place = copies_->size();
  const bool is_small = chunk.place + bytes.size() <= kSpoolMemoryBytes;
  is_full_ = is_full_ || (!is_small && !guard_->charge(bytes.size())) || !copies_->append(bytes);
  if (!is_full_) chunk.flags |= Chunk::kCopied;
}

Result<> Spool::read(const Chunk& chunk, std::string& bytes) const {
  bytes.resize(chunk.size);
  if (chunk.has(Chunk::kCopied)) return copies_->read_at(chunk.place, bytes.data(), bytes.size());
  if (TRY(clones_->read_at(chunk.place, bytes.data(), bytes.size())) == bytes.size()) return {};
  return fail(Code::kIo, "the clone of a file is too short");
}

}  // namespace coracle::backup
