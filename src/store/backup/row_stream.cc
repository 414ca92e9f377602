// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/backup/row_stream.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/limits.h"
#include "store/stored_size.h"

namespace coracle::store {
namespace {

// u32 crc of the rest, u32 key bytes (0: the end), u32 value bytes, u64 create_rev, u64 mod_rev,
// u64 revisions, u32 flags, key, value. The end: rows as create_rev, sum of all crcs as flags.
constexpr size_t kHeadBytes = 40;
constexpr size_t kKeyBytesMax = limits::kSegmentBytes;  // whatever the log can have held

uint32_t put_row(std::string& out, const RowFields& row) {
  std::string bytes;
  bytes.reserve(kHeadBytes + row.key.size() + row.value.size());
  put_u32(bytes, static_cast<uint32_t>(row.key.size()));
  put_u32(bytes, static_cast<uint32_t>(row.value.size()));
  put_u64(bytes, row.create_rev);
  put_u64(bytes, row.mod_rev);
  put_u64(bytes, row.revisions);
  put_u32(bytes, row.flags);
  bytes += row.key;
  bytes += row.value;
  const uint32_t crc = crc32c(bytes);
  put_u32(out, crc);
  out += bytes;
  return crc;
}

Error broken() {
  return fail(Code::kCorrupt, "the snapshot stream is damaged");
}

}  // namespace

RowStream::RowStream(std::unique_ptr<Reader> reader,
                     const Memtable& memtable,
                     std::shared_ptr<StreamPins> pins)
    : reader_(std::move(reader)),
      memtable_(memtable.copy()),
      view_(memtable_, *reader_, nullptr),
      pins_(std::move(pins)),
      generation_(pins_->generation),
      after_("/") {
  pins_->streams++;
}

RowStream::~RowStream() {
  pins_->streams--;
}

Result<std::unique_ptr<RowStream>> RowStream::open(const std::string& path,
                                                   const char* vfs,
                                                   const Memtable& memtable,
                                                   const KeyDigest& keys,
                                                   std::shared_ptr<StreamPins> pins) {
  std::unique_ptr<Reader> reader = TRY(Reader::open(path, vfs));
  TRY(reader->begin());
  TRY(reader->contains("/"));  // the first read fixes what is seen
  std::unique_ptr<RowStream> stream(new RowStream(std::move(reader), memtable, std::move(pins)));
  stream->expected_keys_ = keys;
  return stream;
}

Result<> RowStream::fill() {
  static_assert('0' == '/' + 1);
  const Chunk chunk = TRY(view_.chunk(after_, "0"));
  for (const ViewRow& row : chunk.rows) {
    if (!row.intact) {
      return fail(Code::kCorrupt, join({"damaged row ", row.key, ": this state cannot be copied"}));
    }
    const std::string_view text = row.object ? row.object->text() : std::string_view(row.text);
    sum_ += put_row(pending_,
                    {row.key, text, row.create_rev, row.version, row.revisions, row.flags, true});
    keys_.add(row.key);
  }
  after_ = chunk.reached;
  if (!chunk.last) return {};
  if (keys_ != expected_keys_) return database_damaged("its index has lost or changed a key");
  put_row(pending_, {{}, {}, keys_.count, 0, 0, sum_, true});
  ended_ = true;
  return {};
}

Result<bool> RowStream::next(std::string& chunk) {
  if (generation_ != pins_->generation) return fail(Code::kExpired, "the state was replaced");
  while (pending_.size() < kSnapshotChunkBytesMax && !ended_)
    TRY(fill());
  chunk = pending_.substr(0, kSnapshotChunkBytesMax);
  pending_.erase(0, chunk.size());
  return !chunk.empty();
}

Result<std::unique_ptr<RowLoader>> RowLoader::open(const std::string& path,
                                                   const char* vfs,
                                                   const Vault& vault) {
  std::unique_ptr<RowLoader> loader(new RowLoader(vault));
  loader->writer_ = TRY(Writer::open(path, vfs, Writer::Purpose::kFill));
  TRY(loader->writer_->begin());
  return loader;
}

Result<> RowLoader::add(std::string_view chunk) {
  decoder_.add(chunk);
  RowFields row;
  while (TRY(decoder_.next(row))) {
    lacks_key = lacks_key || !vault_.can_open(row.value);
    if (lacks_key) return vault_.missing();
    TRY(writer_->put(row));
  }
  return {};
}

void RowDecoder::add(std::string_view chunk) {
  buffer_.erase(0, std::exchange(taken_, 0));
  buffer_ += chunk;
}

Result<bool> RowDecoder::next(RowFields& row) {
  const std::string_view bytes = std::string_view(buffer_).substr(taken_);
  if (bytes.empty()) return false;
  if (ended_) return broken();
  if (bytes.size() < kHeadBytes) return false;
  const size_t key_bytes = get_u32(&bytes[4]);
  const size_t value_bytes = get_u32(&bytes[8]);
  if (key_bytes > kKeyBytesMax || value_bytes > kStoredBytesMax + kSealedMore) return broken();
  const size_t whole = kHeadBytes + key_bytes + value_bytes;
  if (bytes.size() < whole) return false;
  const uint32_t crc = get_u32(bytes.data());
  if (crc32c(bytes.substr(4, whole - 4)) != crc) return broken();
  row.create_rev = get_u64(&bytes[12]);
  row.mod_rev = get_u64(&bytes[20]);
  row.revisions = get_u64(&bytes[28]);
  row.flags = get_u32(&bytes[36]);
  row.key = bytes.substr(kHeadBytes, key_bytes);
  row.value = bytes.substr(kHeadBytes + key_bytes, value_bytes);
  taken_ += whole;
  if (row.key.empty()) {
    ended_ = true;
    if (row.create_rev != rows_ || row.flags != sum_ || !complete()) return broken();
    return false;
  }
  rows_++;
  sum_ += crc;
  return true;
}

Result<> RowLoader::finish(const Applied& about, const Identity& identity) {
  if (!decoder_.complete()) return broken();
  TRY(writer_->set_identity(identity));
  return writer_->commit(about);
}

Result<> RowLoader::seal(const Applied& applied, const Identity& identity) {
  TRY(writer_->begin());
  TRY(writer_->set_identity(identity));
  TRY(writer_->commit(applied));
  writer_.reset();
  return {};
}

}  // namespace coracle::store
