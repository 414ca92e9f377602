// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/index.h"

#include <algorithm>

namespace coracle::backup {
namespace {

constexpr size_t kIndexMemoryBytes = 2 * 1024 * 1024;
constexpr size_t kPacksMemoryBytes = 256 * 1024;
constexpr size_t kBlobsPerListedPackMax = 500'000;  // restic's largest header
constexpr uint32_t kPackNumberMask = (1U << 30) - 1;
constexpr char kPackKeyKind = 2;  // after those of BlobType

node::ScratchKey scratch_key(char kind, const Id& id) {
  node::ScratchKey key;
  id.raw().copy(key.data(), key.size());
  key.back() = static_cast<char>(key.back() ^ kind);
  return key;
}

Result<> read_blob_member(JsonReader& json, std::string_view key, PackedBlob& blob) {
  uint32_t* const number = key == "offset"                ? &blob.offset
                           : key == "length"              ? &blob.bytes
                           : key == "uncompressed_length" ? &blob.plain_bytes
                                                          : nullptr;
  if (number != nullptr)
    *number = static_cast<uint32_t>(TRY(json.read_number()));
  else if (key == "id")
    blob.id = TRY(json.read_id());
  else if (key == "type")
    blob.type = TRY(json.read_string()) == "tree" ? BlobType::kTree : BlobType::kData;
  else
    TRY(json.skip_value());
  return {};
}

}  // namespace

node::ScratchKey blob_key(BlobType type, const Id& id) {
  return scratch_key(static_cast<char>(type), id);
}

std::string pack_header(std::span<const PackedBlob> blobs) {
  constexpr int kCompressed = 2;
  std::string header;
  for (const PackedBlob& blob : blobs) {
    header +=
        static_cast<char>(static_cast<int>(blob.type) + (blob.plain_bytes > 0 ? kCompressed : 0));
    put_u32(header, blob.bytes);
    if (blob.plain_bytes > 0) put_u32(header, blob.plain_bytes);
    header += blob.id.raw();
  }
  return header;
}

Index::Index(Repository& repository)
    : repository_(repository),
      table_(repository.context().scratch, kIndexMemoryBytes),
      packs_(repository.context().scratch, kPacksMemoryBytes) {}

Result<Id> Index::read_pack(JsonReader& json, std::vector<PackedBlob>& blobs) {
  Id id;
  TRY(json.read_object([&](std::string_view key) -> Result<> {
    if (key == "id") {
      id = TRY(json.read_id());
      return {};
    }
    if (key != "blobs") return json.skip_value();
    return json.read_array([&]() -> Result<> {
      if (blobs.size() == kBlobsPerListedPackMax)
        return fail(Code::kCorrupt, "a pack has too many blobs");
      PackedBlob& blob = blobs.emplace_back();
      return json.read_object(
          [&](std::string_view name) { return read_blob_member(json, name, blob); });
    });
  }));
  return id;
}

Result<> Index::load() {
  if (repository_.has_entry(kDamagedFolder)) damaged_files_ = TRY(repository_.list(kDamagedFolder));
  std::vector<Id> old;
  for (const Id& id : TRY(repository_.list(kIndexFolder, &old))) {
    IndexFile file{.id = id, .is_old = std::ranges::binary_search(old, id, std::less<>())};
    Result<> read =
        read_file(id, [&](const Id& pack, std::span<const PackedBlob> blobs) -> Result<> {
          file.blobs += static_cast<uint32_t>(blobs.size());
          if (!TRY(find_pack(pack))) return add_pack(pack, blobs);
          file.has_duplicates = true;
          return {};
        });
    if (!read && read.error().code == Code::kNotFound)
      return fail(Code::kUnavailable, join({repository_.url(), " is being pruned; try again"}));
    if (!read && read.error().code != Code::kCorrupt) return read;
    if (!read) damage_ = join({read.error().message, "; ", kIndexRemedy});
    if (!read) damaged_files_.push_back(id);
    add_file(file);
  }
  return {};
}

Result<std::optional<BlobLocation>> Index::find(BlobType type, const Id& id) const {
  return table_.find(blob_key(type, id));
}

Result<std::optional<BlobLocation>> Index::find_intact(BlobType type, const Id& id) const {
  std::optional<BlobLocation> location = TRY(find(type, id));
  if (location && !damaged_files_.empty() && TRY(pack(location->pack)).is_damaged) location.reset();
  return location;
}

Result<bool> Index::has_intact(BlobType type, const Id& id) const {
  return TRY(find_intact(type, id)).has_value();
}

Result<> Index::update(BlobType type, const Id& id, const BlobLocation& location) {
  return table_.put(blob_key(type, id), location);
}

Result<PackInfo> Index::pack(uint32_t number) const {
  return packs_.read_value<PackInfo>(uint64_t{number} * sizeof(PackInfo));
}

Result<std::optional<uint32_t>> Index::find_pack(const Id& id) const {
  const std::optional<BlobLocation> found = TRY(table_.find(scratch_key(kPackKeyKind, id)));
  return found ? std::optional(uint32_t{found->pack}) : std::nullopt;
}

Result<> Index::update_pack(uint32_t number, const PackInfo& pack) {
  return packs_.write_at(uint64_t{number} * sizeof pack, node::bytes_of(pack));
}

Result<size_t> Index::count_damaged_packs() const {
  size_t count = 0;
  for (const Id& id : damaged_files_)
    count += TRY(find_pack(id)) ? 1U : 0U;
  return count;
}

Result<> Index::mark_damaged(uint32_t number) {
  PackInfo damaged = TRY(pack(number));
  if (std::exchange(damaged.is_damaged, true)) return {};
  damaged_files_.push_back(damaged.id);
  TRY(update_pack(number, damaged));
  return repository_.mark_damaged(damaged.id);
}

Result<> Index::add_pack(const Id& id, std::span<const PackedBlob> blobs) {
  constexpr uint32_t kHeaderLengthBytes = 4;
  const uint32_t number = pack_count();
  PackInfo added{.id = id,
                 .index_file = static_cast<uint32_t>(files_.size()),
                 .blobs = static_cast<uint32_t>(blobs.size()),
                 .header_bytes = static_cast<uint32_t>(pack_header(blobs).size() +
                                                       kCipherOverheadBytes + kHeaderLengthBytes),
                 .is_damaged = std::ranges::count(damaged_files_, id) > 0};
  for (const PackedBlob& blob : blobs) {
    added.blob_bytes += blob.bytes;
    added.has_trees = added.has_trees || blob.type == BlobType::kTree;
    if (added.is_damaged && TRY(find(blob.type, blob.id))) continue;
    TRY(update(blob.type, blob.id,
               {number & kPackNumberMask, 0, 0, blob.offset, blob.bytes, blob.plain_bytes}));
  }
  TRY(table_.put(scratch_key(kPackKeyKind, id), {number & kPackNumberMask, 0, 0, 0, 0, 0}));
  return packs_.append(node::bytes_of(added));
}

Result<> IndexFileWriter::add_pack(const Id& id, std::span<const PackedBlob> blobs) {
  const std::string_view before = text_ ? "," : R"({"packs":[)";
  if (!text_) text_.emplace(repository_.zstd(), repository_.context().scratch);
  TRY(text_->append(join({before, R"({"id":")", id.text(), R"(","blobs":[)"})));
  for (const PackedBlob& blob : blobs) {
    TRY(text_->append(
        join({&blob == blobs.data() ? "" : ",", R"({"id":")", blob.id.text(), R"(","type":")",
              blob.type == BlobType::kTree ? "tree" : "data", R"(","offset":)",
              std::to_string(blob.offset), R"(,"length":)", std::to_string(blob.bytes),
              blob.plain_bytes > 0 ? R"(,"uncompressed_length":)" + std::to_string(blob.plain_bytes)
                                   : "",
              "}"})));
  }
  blobs_ += static_cast<uint32_t>(blobs.size());
  return text_->append("]}");
}

Result<IndexFile> IndexFileWriter::write() {
  ASSERT(text_);
  TRY(text_->append("]}\n"));
  const Id id = TRY(repository_.write_json(kIndexFolder, *text_));
  text_.reset();
  return IndexFile{id, std::exchange(blobs_, 0)};
}

}  // namespace coracle::backup
