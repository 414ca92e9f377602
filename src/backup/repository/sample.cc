// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/sample.h"

#include <algorithm>

#include "base/log.h"
namespace coracle::backup {
namespace {

constexpr uint64_t kSampleBytesMin = 8 * 1024;
constexpr uint64_t kSampleBytesMax = 1024 * 1024;
constexpr uint64_t kSampleShare = 20;  // of what the round has uploaded
constexpr uint64_t kPacksPerListing = 16;
constexpr uint64_t kListedPackBytes = 400;
constexpr size_t kOrphansMax = 4096;

// Compares the packs whose IDs begin with these hexadecimal digits with the index.
Result<size_t> compare_packs(Repository& repository,
                             Index& index,
                             const std::string& digits,
                             std::vector<ObjectEntry>* orphans) {
  ObjectStore& store = repository.store();
  const std::string prefix =
      repository.path_of(join({"data/", digits.substr(0, 2), digits.size() < 2 ? "" : "/",
                               digits.size() > 2 ? digits : ""}));
  std::vector<bool> is_listed(index.pack_count());
  TRY(store.list(prefix, Listing::kDescendants, [&](const ObjectEntry& object) -> Result<> {
    const std::optional<Id> id = Id::parse(object.path.substr(object.path.rfind('/') + 1));
    if (!id) return {};
    if (const std::optional<uint32_t> number = TRY(index.find_pack(*id))) {
      const uint64_t bytes = TRY(index.pack(*number)).bytes();
      is_listed[*number] = object.size.value_or(bytes) == bytes;
      if (!is_listed[*number]) TRY(index.mark_damaged(*number));
      return {};
    }
    if (orphans != nullptr && orphans->size() < kOrphansMax) orphans->push_back(object);
    return {};
  }));
  size_t missing = 0;
  for (uint32_t number = 0; number < is_listed.size(); ++number) {
    const PackInfo pack = TRY(index.pack(number));
    if (is_listed[number] || !pack.id.text().starts_with(digits)) continue;
    if (!pack.is_damaged && TRY(store.exists(repository.pack_path(pack.id)))) continue;
    TRY(index.mark_damaged(number));
    ++missing;
  }
  return missing;
}

// It reads the header, and from a random blob on as many blobs as `bytes` allow.
Result<> check_pack(Repository& repository, const PackInfo& pack, uint64_t bytes) {
  constexpr size_t kEntryBytes = 37;
  constexpr size_t kLengthBytes = 4;
  const std::string path = repository.pack_path(pack.id);
  node::ScratchFile file(repository.context().scratch, kSampleBytesMax);
  TRY(repository.store().get(path, {pack.blob_bytes, pack.header_bytes}, file));
  const port::Extent cipher{0, pack.header_bytes - kLengthBytes};
  TRY(repository.key().authenticate(file, cipher));
  DecryptedSource decrypted(repository.key(), file, cipher);
  const std::string header = TRY(node::read_whole(decrypted, pack.header_bytes));
  const uint64_t first = repository.context().job.random().next() % std::max(pack.blobs, 1U);
  std::vector<port::Extent> blobs;
  port::Extent range;
  for (size_t at = 0, count = 0; at + kEntryBytes <= header.size(); ++count) {
    const uint32_t size = get_u32(&header[at + 1]);
    at += kEntryBytes + (header[at] >= 2 ? kLengthBytes : 0);
    if (count < first || (blobs.empty() && size > bytes)) {
      range.offset += size;
      continue;
    }
    if (range.size + size > bytes) break;
    blobs.push_back({range.size, size});
    range.size += size;
  }
  if (blobs.empty()) return {};
  TRY(repository.store().get(path, range, file));
  for (const port::Extent& blob : blobs)
    TRY(repository.key().authenticate(file, blob));
  return {};
}

Result<> check_random_pack(Repository& repository, Index& index, uint64_t bytes) {
  if (index.pack_count() == 0) return {};
  const auto number =
      static_cast<uint32_t>(repository.context().job.random().next() % index.pack_count());
  const PackInfo pack = TRY(index.pack(number));
  if (pack.is_damaged || pack.header_bytes > bytes) return {};
  Result<> checked = check_pack(repository, pack, bytes);
  if (checked ||
      (checked.error().code != Code::kCorrupt && checked.error().code != Code::kNotFound))
    return checked;
  TRY(index.mark_damaged(number));
  checked.error().code = Code::kCorrupt;
  return repository.damaged(repository.pack_path(pack.id), checked.error());
}

}  // namespace

Result<size_t> find_missing_packs(Repository& repository, Index& index) {
  return compare_packs(repository, index, {}, nullptr);
}

Result<> check_sample(Repository& repository, Index& index, const SampleOptions& options) {
  const uint64_t bytes = options.is_metered ? options.uploaded_bytes / kSampleShare : UINT64_MAX;
  const size_t damaged_before = TRY(index.count_damaged_packs());
  Result<> checked =
      check_random_pack(repository, index, std::clamp(bytes, kSampleBytesMin, kSampleBytesMax));
  if (!checked && checked.error().code != Code::kCorrupt) return checked;
  std::string digits;
  const uint64_t packs_max = std::max(kPacksPerListing, bytes / 4 / kListedPackBytes);
  for (uint64_t packs = index.pack_count(), turn = options.turn; packs > packs_max;
       packs /= 16, turn /= 16)
    digits += "0123456789abcdef"[turn % 16];
  TRY(compare_packs(repository, index, digits, options.orphans));
  if (TRY(index.count_damaged_packs()) == damaged_before) return {};
  TRY(find_missing_packs(repository, index));  // Whatever removed one pack may have removed many.
  if (!checked) return checked;
  return fail(Code::kCorrupt, join({std::to_string(TRY(index.count_damaged_packs())), " files of ",
                                    repository.url(), "/data are missing or truncated"}));
}

Result<> check_json_file(Repository& repository,
                         std::string_view folder,
                         const Id& id,
                         uint64_t bytes_max) {
  const std::optional<node::ScratchFile> cached = repository.cache().open(id);
  if (!cached) return {};
  const uint64_t bytes = std::min(bytes_max, cached->size());
  const uint64_t pieces = (cached->size() + bytes) / (bytes + 1);
  const uint64_t offset = std::min(
      repository.context().job.random().next() % std::max<uint64_t>(pieces, 1) * (bytes + 1),
      cached->size() - bytes);
  const std::string path = repository.path_of(folder, id);
  node::ScratchFile stored(repository.context().scratch, kSampleBytesMax);
  Result<> read = repository.store().get(path, {offset, bytes + 1}, stored);  // It may have grown.
  if (!read) return read.error().code == Code::kNotFound ? Result<>() : read;
  bool is_same = stored.size() == std::min(bytes + 1, cached->size() - offset);
  uint64_t at = offset;
  TRY(stored.for_each_piece([&](std::string_view piece) -> Result<> {
    is_same = is_same &&
              TRY(cached->read_text(std::exchange(at, at + piece.size()), piece.size())) == piece;
    return {};
  }));
  if (is_same || TRY(id_of(*cached)) != id) return {};
  LOG(kWarn, "backup: replacing a damaged file by its local copy",
      kv("url", repository.store().url_of(path)));
  return repository.store().put(path, *cached, id.raw());
}

}  // namespace coracle::backup
