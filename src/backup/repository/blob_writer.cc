// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/blob_writer.h"

#include <algorithm>

namespace coracle::backup {
namespace {

// Common proxies limit a request to 1 MiB. Only a single larger blob makes a larger pack.
constexpr size_t kPackBytesMax = 1024 * 1024;
constexpr size_t kHeaderEntryBytesMax = 41;
constexpr size_t kBlobsPerPackMax = 4096;
constexpr uint32_t kBlobsPerIndexFile = 8192;
constexpr Duration kIndexAfter = seconds(10);  // A power cut costs at most this much of an upload.

}  // namespace

BlobWriter::BlobWriter(Repository& repository, Index& index)
    : repository_(repository),
      index_(index),
      open_{OpenPack{{repository.context().scratch, kPackBytesMax}},
            OpenPack{{repository.context().scratch, kPackBytesMax}}},
      unindexed_(repository) {}

Result<bool> BlobWriter::has(BlobType type, const Id& id) const {
  const OpenPack& pack = open_[static_cast<size_t>(type)];
  if (pack.has_id_prefix[get_u32(id.bytes.data()) % kIdPrefixes] &&
      std::ranges::count(pack.blobs, id, &PackedBlob::id) > 0)
    return true;
  return index_.has_intact(type, id);
}

Result<BlobWriter::OpenPack*> BlobWriter::pack_with_room(BlobType type, uint64_t bytes) {
  OpenPack& pack = open_[static_cast<size_t>(type)];
  const size_t header_bytes = (pack.blobs.size() + 2) * kHeaderEntryBytesMax;
  if (pack.blobs.size() == kBlobsPerPackMax ||
      pack.bytes.size() + bytes + header_bytes > kPackBytesMax)
    TRY(upload(pack));
  return &pack;
}

void BlobWriter::note_added(OpenPack& pack, PackedBlob blob, uint64_t offset) {
  blob.offset = static_cast<uint32_t>(offset);
  blob.bytes = static_cast<uint32_t>(pack.bytes.size() - offset);
  added_bytes_ += blob.bytes;
  pack.blobs.push_back(blob);
  pack.has_id_prefix[get_u32(blob.id.bytes.data()) % kIdPrefixes] = true;
}

Result<Id> BlobWriter::add_plain(BlobType type, std::string_view plain) {
  const Id id = Id::of(plain);
  if (TRY(has(type, id))) return id;
  node::ScratchFile encoded;
  TRY(encoded.append(repository_.zstd().compress(plain)));
  TRY(add_encoded({.id = id, .type = type, .plain_bytes = static_cast<uint32_t>(plain.size())},
                  encoded));
  return id;
}

Result<> BlobWriter::add_encoded(const PackedBlob& blob, const node::ScratchFile& encoded) {
  OpenPack& pack = *TRY(pack_with_room(blob.type, encoded.size() + kCipherOverheadBytes));
  const uint64_t offset = pack.bytes.size();
  TRY(repository_.key().encrypt(encoded, repository_.context().job.random(), pack.bytes));
  note_added(pack, blob, offset);
  return {};
}

Result<> BlobWriter::add_encrypted(const PackedBlob& blob,
                                   const node::ScratchFile& file,
                                   port::Extent cipher) {
  OpenPack& pack = *TRY(pack_with_room(blob.type, cipher.size));
  const uint64_t offset = pack.bytes.size();
  TRY(file.for_each_piece(cipher.offset, cipher.offset + cipher.size,
                          [&](std::string_view piece) { return pack.bytes.append(piece); }));
  note_added(pack, blob, offset);
  return {};
}

Result<> BlobWriter::upload(OpenPack& pack) {
  if (state_ && !pack.blobs.empty()) state_ = upload_pack(pack);
  return state_;
}

Result<> BlobWriter::upload_pack(OpenPack& pack) {
  port::JobContext& job = repository_.context().job;
  std::string header = repository_.key().encrypt(pack_header(pack.blobs), job.random());
  put_u32(header, static_cast<uint32_t>(header.size()));
  TRY(pack.bytes.append(header));
  if (pack.bytes.size() > repository_.store().room())
    return fail(Code::kTooLarge,
                join({"no space left on the disk of ", repository_.store().url_of({}),
                      "; keep fewer backups, label fewer claims, or use a larger disk"}));
  const Id id = TRY(id_of(pack.bytes));
  if (unindexed_.blobs() == 0) {
    first_unindexed_ = id;
    unindexed_since_ = job.now();
  }
  TRY(repository_.store().put(repository_.pack_path(id), pack.bytes, id.raw()));
  if (pack.blobs.front().type == BlobType::kTree) repository_.cache().add(id, pack.bytes);
  uploaded_bytes_ += pack.bytes.size();
  TRY(index_.add_pack(id, pack.blobs));
  TRY(unindexed_.add_pack(id, pack.blobs));
  pack.blobs.clear();
  pack.has_id_prefix.assign(kIdPrefixes, false);
  TRY(pack.bytes.truncate(0));
  const bool is_due =
      unindexed_.blobs() >= kBlobsPerIndexFile || job.now() - unindexed_since_ > kIndexAfter;
  return is_due ? write_index() : Result<>();
}

// `restic prune` deletes the packs that no index lists. If it has deleted any of these, it has
// deleted the oldest, or it still holds its lock.
Result<> BlobWriter::write_index() {
  if (unindexed_.blobs() == 0) return {};
  const IndexFile file = TRY(unindexed_.write());
  Result<> is_safe = repository_.check_unlocked(Repository::Locks::kExclusive);
  if (is_safe && !TRY(repository_.store().exists(repository_.pack_path(first_unindexed_))))
    is_safe =
        fail(Code::kUnavailable, join({"an uploaded file has vanished from ", repository_.url()}));
  if (is_safe)
    index_.add_file(file);
  else
    static_cast<void>(repository_.remove(kIndexFolder, file.id));
  return is_safe;
}

Result<> BlobWriter::flush() {
  for (OpenPack& pack : open_)
    TRY(upload(pack));
  return state_ = write_index();
}

}  // namespace coracle::backup
