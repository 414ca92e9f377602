// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/partial/chunk_spool.h"

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr Duration kSpoolSyncInterval = seconds(10);
constexpr size_t kSpoolHeadBytes = sizeof(ChunkDigest) + 8;

}  // namespace

Result<uint64_t> ResumableFile::open() {
  file_ = TRY(context_.disk.open(path_, port::OpenMode::kCreate));
  synced_at_ = context_.worker.now();
  return file_->size();
}

Result<> ResumableFile::write_at(uint64_t offset, std::string_view bytes) {
  TRY(context_.space.charge(bytes.size()));
  TRY(file_->write_at(offset, bytes));
  if (context_.worker.now() - synced_at_ >= kSpoolSyncInterval) keep();
  return {};
}

void ResumableFile::keep() {
  if (file_ == nullptr) return;
  static_cast<void>(file_->sync());
  static_cast<void>(context_.disk.sync_directory(context_.paths.downloads()));
  synced_at_ = context_.worker.now();
}

void ResumableFile::discard() {
  file_.reset();
  static_cast<void>(context_.disk.remove(path_));
}

Result<> ChunkSpool::open() {
  TRY(file_.open());
  std::array<char, kSpoolHeadBytes> head;
  while (TRY(file_.file().read_at(end_, head.data(), head.size())) == head.size()) {
    ChunkDigest digest;
    const std::string_view stated(head.data(), digest.size());
    stated.copy(digest.data(), digest.size());
    PlannedChunk chunk;
    if (!TRY(plan_.find(digest, chunk)) || chunk.place != PlannedChunk::Place::kMissing ||
        chunk.size != get_u64(head.data() + digest.size()))
      break;
    FileSource data(file_.file(), end_ + kSpoolHeadBytes, chunk.size);
    HashedSource hashed(data);
    TRY(hashed.drain());
    if (!hashed.digest().ends_with(hex(stated))) break;
    TRY(end_record(chunk));
  }
  return {};
}

Result<> ChunkSpool::append(std::string_view bytes) {
  const uint64_t offset = end_ + kSpoolHeadBytes + appended_;
  appended_ += bytes.size();
  return file_.write_at(offset, bytes);
}

Result<> ChunkSpool::accept_as(PlannedChunk& chunk) {
  std::string head(chunk.digest.data(), chunk.digest.size());
  put_u64(head, chunk.size);
  TRY(file_.write_at(end_, head));
  return end_record(chunk);
}

Result<> ChunkSpool::end_record(PlannedChunk& chunk) {
  chunk.place = PlannedChunk::Place::kSpool;
  chunk.offset = end_ + kSpoolHeadBytes;
  end_ = chunk.offset + chunk.size;
  appended_ = 0;
  return plan_.set_found(chunk);
}

}  // namespace coracle::node
