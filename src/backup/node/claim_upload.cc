// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/claim_upload.h"

#include "backup/api/protocol.h"

namespace coracle::backup {
namespace {

constexpr size_t kStoredMemoryBytes = 256 * 1024;
constexpr size_t kOfferedPathBytesMax = 256 * 1024;

void put_blob_header(std::string& out,
                     size_t index,
                     uint64_t plain_bytes,
                     uint64_t compressed_bytes) {
  for (const uint64_t number : {uint64_t{index}, plain_bytes, compressed_bytes})
    put_u32(out, static_cast<uint32_t>(number));
}

}  // namespace

ClaimUpload::ClaimUpload(ClaimFiles& claim,
                         CaptureBuffers& buffers,
                         std::string saved_path,
                         std::string label)
    : claim_(claim),
      buffers_(buffers),
      saved_path_(std::move(saved_path)),
      label_(std::move(label)),
      stored_(claim.scratch(), kStoredMemoryBytes) {}

Id ClaimUpload::load_last_backup() {
  const std::string trailer = claim_.manifest().load(saved_path_, label_);
  if (trailer.empty()) return root_;
  claim_.set_fingerprint_key(trailer.substr(sizeof(Id)));
  return root_ = Id::from_raw(trailer);
}

void ClaimUpload::forget_last_backup() {
  claim_.manifest().clear();
}

void ClaimUpload::note_pass(const PassResult& result) {
  has_changed_ = has_changed_ || result.changes > 0;
  needs_saving_ = needs_saving_ || result.recorded > 0;
  cursor_.reset();
}

// Chunks that were copied during the freeze get their IDs now, and clones are compared with their
// predecessors.
Result<Id> ClaimUpload::finish(PassClock& clock) {
  is_final_ = true;
  Manifest::Cursor cursor(claim_.manifest());
  while (const ManifestEntry* entry = TRY(cursor.next())) {
    for (Chunk chunk; TRY(cursor.next_chunk(chunk));) {
      if (chunk.has(Chunk::kHasId) && !chunk.has(Chunk::kUnverified)) continue;
      TRY(clock.check());
      if (!TRY(claim_.read_chunk(entry->name, entry->inode, chunk, buffers_.chunk)))
        return claim_.changed_too_early(entry->name);
      if (chunk.has(Chunk::kUnverified)) {
        const pki::Poly1305::Tag fingerprint = claim_.fingerprint(buffers_.chunk);
        if (std::exchange(chunk.fingerprint, fingerprint) != fingerprint)
          chunk.flags = Chunk::kCloned;
      }
      if (!chunk.has(Chunk::kHasId)) chunk.id = Id::of(buffers_.chunk);
      chunk.flags = (chunk.flags | Chunk::kHasId) & ~uint32_t{Chunk::kUnverified};
      TRY(cursor.place_of_last_chunk().update(chunk));
    }
  }
  if (has_changed_) root_ = TRY(build_trees(claim_, buffers_.zstd, clock, stored_));
  return root_;
}

Result<> ClaimUpload::offer_chunks(std::string& ids) {
  if (!cursor_) entry_ = TRY(cursor_.emplace(claim_.manifest()).next());
  size_t path_bytes = 0;
  while (entry_ != nullptr && offered_.size() < kOfferedBlobsMax &&
         path_bytes < kOfferedPathBytesMax) {
    Chunk chunk;
    if (!TRY(cursor_->next_chunk(chunk))) {
      entry_ = TRY(cursor_->next());
      continue;
    }
    if (chunk.has(Chunk::kHeld)) continue;
    if (files_.empty() || files_.back().path != entry_->name) {
      files_.push_back({entry_->name, entry_->inode});
      path_bytes += entry_->name.size();
    }
    offered_.push_back({cursor_->place_of_last_chunk(), files_.size() - 1});
    ids.append(1, static_cast<char>(BlobType::kData)).append(chunk.id.raw());
  }
  return {};
}

Result<> ClaimUpload::offer_stored(std::string& ids) {
  while (stored_offered_ < stored_.size() && offered_.size() < kOfferedBlobsMax) {
    const StoredBlob blob = TRY(stored_.read_value<StoredBlob>(stored_offered_));
    offered_.push_back({{nullptr, stored_offered_}});
    ids.append(1, static_cast<char>(blob.type)).append(blob.id.raw());
    stored_offered_ += sizeof blob + blob.bytes;
  }
  return {};
}

Result<std::string> ClaimUpload::offer() {
  offered_.clear();
  files_.clear();
  sent_.clear();
  fetched_ = 0;
  std::string ids;
  TRY(offer_chunks(ids));
  if (entry_ == nullptr) TRY(offer_stored(ids));
  return ids;
}

// A chunk that has changed since the scan is left for the instant.
Result<> ClaimUpload::send_chunk(size_t index, bool is_wanted, std::string& out) {
  const Offered& offered = offered_[index];
  Chunk chunk = TRY(offered.place.layer->read_value<Chunk>(offered.place.offset));
  if (is_wanted && !sent_.contains(chunk.id)) {
    const OfferedFile& file = files_[offered.file];
    std::string& plain = buffers_.chunk;
    if (!TRY(claim_.read_chunk(file.path, file.inode, chunk, plain)))
      return is_final_ ? claim_.changed_too_early(file.path) : Result<>();
    const std::string_view compressed = buffers_.zstd.compress(plain);
    const bool is_smaller = compressed.size() < plain.size();
    put_blob_header(out, index, plain.size(), is_smaller ? compressed.size() : 0);
    out += is_smaller ? compressed : std::string_view(plain);
    sent_.insert(chunk.id);
  }
  chunk.flags |= Chunk::kHeld;
  return offered.place.update(chunk);
}

Result<> ClaimUpload::begin_stored(size_t index, std::string& out) {
  const uint64_t offset = offered_[index].place.offset;
  const StoredBlob blob = TRY(stored_.read_value<StoredBlob>(offset));
  put_blob_header(out, index, blob.plain_bytes, blob.bytes);
  sending_ = {offset + sizeof blob, blob.bytes};
  return {};
}

Result<std::string> ClaimUpload::fetch(std::string_view wanted) {
  if (wanted.size() != offered_.size())
    return fail(Code::kBadRequest, "the request does not match the offer");
  std::string out;
  out.reserve(kReplyBytesMax);  // Untouched pages take no memory.
  while (out.size() < kFetchBytes && (sending_.size > 0 || fetched_ < offered_.size())) {
    if (sending_.size > 0) {
      const auto count = static_cast<size_t>(std::min<uint64_t>(sending_.size, kFetchBytes));
      out += TRY(stored_.read_text(sending_.offset, count));
      sending_ = {sending_.offset + count, sending_.size - count};
      continue;
    }
    const size_t index = fetched_++;
    if (offered_[index].place.layer != nullptr)
      TRY(send_chunk(index, wanted[index] != 0, out));
    else if (wanted[index] != 0)
      TRY(begin_stored(index, out));
  }
  return out;
}

// Without the saved manifest, the next backup only takes longer.
void ClaimUpload::commit() {
  port::Disk& disk = claim_.scratch().disk;
  if (!needs_saving_ && !has_changed_) return;
  if (!disk.make_directories(saved_path_.substr(0, saved_path_.rfind('/'))) ||
      !claim_.manifest().save(saved_path_, label_, join({root_.raw(), claim_.fingerprint_key()})))
    static_cast<void>(disk.remove(saved_path_));
}

}  // namespace coracle::backup
