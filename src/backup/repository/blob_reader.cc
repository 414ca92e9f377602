// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/blob_reader.h"

namespace coracle::backup {
namespace {

constexpr size_t kWindowBytesMax = 1024 * 1024;
constexpr uint64_t kWindowsBytesMax = 2 * kWindowBytesMax;
constexpr size_t kWindowsMax = 32;
constexpr uint32_t kDataBlobBytesMax = 8 * 1024 * 1024 + 64 * 1024;  // restic's largest
constexpr uint32_t kSmallTreeBytes = 128 * 1024;                     // is decoded at once

}  // namespace

// A small tree is in `text`. A large one is decoded while it is read.
struct BlobReader::OpenTree {
  node::ScratchFile text;
  std::optional<node::ScratchReader> small;
  std::optional<DecryptedSource> decrypted;
  std::optional<node::DecompressedSource> large;
  std::optional<TreeReader> reader;
};

void BlobReader::OpenTreeDeleter::operator()(OpenTree* tree) const {
  delete tree;
}

Error BlobReader::damaged(uint32_t pack, const Error& cause) {
  const Result<PackInfo> info = index_.pack(pack);
  if (!info) return info.error();
  if (cause.code != Code::kCorrupt && cause.code != Code::kNotFound) return cause;
  damaged_pack_ = pack;
  const std::string path = repository_.pack_path(info->id);
  if (cause.code == Code::kCorrupt) return repository_.damaged(path, cause);
  return fail(Code::kCorrupt, join({repository_.store().url_of(path), " is missing"}));
}

Result<> BlobReader::fetch_trees(Window& window, const PackInfo& pack) {
  window.offset = 0;
  std::optional<node::ScratchFile> cached = repository_.cache().open(pack.id);
  if (cached && cached->size() == pack.bytes()) {
    window.bytes = std::move(*cached);
    return {};
  }
  TRY(repository_.store().get(repository_.pack_path(pack.id), {0, pack.bytes()}, window.bytes));
  repository_.cache().add(pack.id, window.bytes);
  return {};
}

Result<> BlobReader::fetch(Window& window, const BlobLocation& location, const PackInfo& pack) {
  const uint64_t rest = pack.blob_bytes - std::min(location.offset, pack.blob_bytes);
  const uint64_t bytes = std::max<uint64_t>(location.bytes, std::min(read_ahead_, rest));
  return repository_.store().get(repository_.pack_path(pack.id), {window.offset, bytes},
                                 window.bytes);
}

Result<BlobReader::Window*> BlobReader::window_with(BlobType type,
                                                    const BlobLocation& location,
                                                    const PackInfo& pack) {
  std::list<Window>& windows = windows_[static_cast<size_t>(type)];
  const uint64_t end = uint64_t{location.offset} + location.bytes;
  bool continues = location.offset == 0 && !windows.empty() &&
                   windows.front().read_until == TRY(index_.pack(windows.front().pack)).blob_bytes;
  for (auto each = windows.begin(); each != windows.end(); ++each) {
    if (each->pack != location.pack) continue;
    continues = continues || each->read_until == location.offset;
    if (each->offset > location.offset || each->offset + each->bytes.size() < end) continue;
    windows.splice(windows.begin(), windows, each);
    return &windows.front();
  }
  if (type == BlobType::kData)
    read_ahead_ = continues
                      ? std::min<uint64_t>(2 * std::max<uint64_t>(read_ahead_, location.bytes),
                                           kWindowBytesMax)
                      : read_ahead_ / 4;
  uint64_t held = 0;
  size_t count = 0;
  windows.remove_if([&](const Window& each) {
    return (held += each.bytes.size()) > kWindowsBytesMax - kWindowBytesMax ||
           ++count >= kWindowsMax;
  });
  Window fetched{location.pack, location.offset, {repository_.context().scratch, kWindowBytesMax}};
  TRY(type == BlobType::kTree ? fetch_trees(fetched, pack) : fetch(fetched, location, pack));
  return &windows.emplace_front(std::move(fetched));
}

// The second attempt does not use the cache or an earlier download.
Result<BlobReader::Ciphertext> BlobReader::read_encrypted(BlobType type, const Id& id) {
  const std::optional<BlobLocation> location = TRY(index_.find(type, id));
  if (!location)
    return fail(Code::kCorrupt, join({repository_.url(), " lacks the blob ", id.short_text(),
                                      index_.damage().empty() ? "" : ": ", index_.damage()}));
  const PackInfo pack = TRY(index_.pack(location->pack));
  for (bool is_last = false;; is_last = true) {
    const Result<Window*> window = window_with(type, *location, pack);
    if (!window) return damaged(location->pack, window.error());
    (*window)->read_until = uint64_t{location->offset} + location->bytes;
    const Ciphertext cipher{
        &(*window)->bytes, {location->offset - (*window)->offset, location->bytes}, *location};
    const Result<> checked = repository_.key().authenticate(*cipher.file, cipher.range);
    if (checked) return cipher;
    if (is_last) return damaged(location->pack, checked.error());
    windows_[static_cast<size_t>(type)].pop_front();
    repository_.cache().remove(pack.id);
  }
}

Result<std::string_view> BlobReader::decode(const Ciphertext& cipher, const Id& id) {
  const BlobLocation& location = cipher.location;
  if (std::max(location.bytes, location.plain_bytes) > kDataBlobBytesMax)
    return damaged(location.pack, fail(Code::kCorrupt, "a blob is too large"));
  decrypted_.resize(location.bytes - kCipherOverheadBytes);
  TRY(DecryptedSource(repository_.key(), *cipher.file, cipher.range)
          .read(decrypted_.data(), decrypted_.size()));
  Result<std::string_view> plain = std::string_view(decrypted_);
  if (location.plain_bytes > 0) plain = zstd_.decompress(decrypted_, location.plain_bytes);
  if (plain && Id::of(*plain) != id)
    plain = fail(Code::kCorrupt, "a blob has other content than its name says");
  return plain ? plain : damaged(location.pack, plain.error());
}

Result<std::string_view> BlobReader::read_data(const Id& id) {
  return decode(TRY(read_encrypted(BlobType::kData, id)), id);
}

Result<TreeReader*> BlobReader::open_tree(const Id& id) {
  tree_.reset(new OpenTree);
  const Ciphertext cipher = TRY(read_encrypted(BlobType::kTree, id));
  node::ByteSource* text = nullptr;
  if (std::max(cipher.location.bytes, cipher.location.plain_bytes) <= kSmallTreeBytes) {
    TRY(tree_->text.append(TRY(decode(cipher, id))));
    text = &tree_->small.emplace(tree_->text);
  } else {
    DecryptedSource& decrypted =
        tree_->decrypted.emplace(repository_.key(), *cipher.file, cipher.range);
    text = &tree_->large.emplace(decrypted);
  }
  return &tree_->reader.emplace(*text, repository_.context().scratch);
}

}  // namespace coracle::backup
