// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/directory_store.h"

#include <cstdlib>
#include <utility>

#include "base/bytes.h"

namespace coracle::backup {
namespace {

// Each file gets a random name, because commands and other clusters write here too.
constexpr std::string_view kUnfinishedPrefix = ".coracle-upload-";
constexpr Duration kAbandonedAfter = minutes(10);
constexpr size_t kEntriesPerPage = 200;

std::string folder_of(std::string_view path) {
  return std::string(path.substr(0, path.rfind('/') + 1));
}

}  // namespace

std::string DirectoryStore::url_of(std::string_view path) const {
  return join({path_, path_.ends_with('/') ? "" : "/", path});
}

// Freeing space begins with writing an index, so packs never take the last bytes.
uint64_t DirectoryStore::room() const {
  constexpr uint64_t kReserveBytesMax = 64 * 1024 * 1024;
  const Result<port::Space> space = disk_.space(path_);
  if (!space || space->total == 0) return UINT64_MAX;
  return space->available - std::min({space->available, space->total / 50, kReserveBytesMax});
}

Result<> DirectoryStore::sync_parent(const std::string& path) {
  return TRY(tree_->open(folder_of(path), port::OpenMode::kRead, 0))->sync();
}

Result<> DirectoryStore::make_parents(const std::string& path) {
  for (size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1)) {
    const std::string folder = path.substr(0, end);
    if (TRY(exists(folder))) continue;
    TRY(tree_->make_directory(folder, 0700));
    TRY(sync_parent(folder));
  }
  return {};
}

// The file system's clock may be wrong, so a new file of its own says what time it is. A writer
// whose file is removed by mistake only fails.
Result<> DirectoryStore::remove_abandoned_files(const std::string& new_file) {
  const Wall now = TRY(tree_->stat(new_file)).modified;
  return list(kUnfinishedPrefix, Listing::kChildren, [&](const ObjectEntry& file) -> Result<> {
    if (std::abs((now - file.modified.value_or(now)).seconds()) < kAbandonedAfter.seconds())
      return {};
    return tree_->remove(file.path);
  });
}

Result<> DirectoryStore::write_whole(const std::string& path,
                                     const std::string& unfinished,
                                     const node::ScratchFile& body) {
  TRY(make_parents(path));
  const std::unique_ptr<port::File> file =
      TRY(tree_->open(unfinished, port::OpenMode::kCreateNew, 0600));
  if (!std::exchange(has_written_, true)) static_cast<void>(remove_abandoned_files(unfinished));
  TRY(body.for_each_piece([&](std::string_view piece) -> Result<> {
    TRY(rate_.admit(piece.size()));
    return file->append(piece);
  }));
  TRY(file->sync());
  file->drop_cache();  // Samples must come from the disk.
  TRY(tree_->rename(unfinished, path));
  return sync_parent(path);
}

Result<> DirectoryStore::put(std::string_view path,
                             const node::ScratchFile& body,
                             std::string_view) {
  const std::string unfinished =
      join({kUnfinishedPrefix, std::to_string(context_.random().next())});
  Result<> written = write_whole(std::string(path), unfinished, body);
  if (!written) static_cast<void>(tree_->remove(unfinished));
  return std::move(written).with("write " + url_of(path));
}

Result<> DirectoryStore::get(std::string_view path, port::Extent range, node::ScratchFile& out) {
  const std::unique_ptr<port::File> file =
      TRY(tree_->open(std::string(path), port::OpenMode::kRead, 0).with("read " + path_));
  TRY(out.truncate(0));
  std::string piece(static_cast<size_t>(std::min<uint64_t>(range.size, 64 * 1024)), '\0');
  while (out.size() < range.size) {
    const auto wanted =
        static_cast<size_t>(std::min<uint64_t>(piece.size(), range.size - out.size()));
    const size_t got = TRY(file->read_at(range.offset + out.size(), piece.data(), wanted));
    if (got == 0) break;
    TRY(rate_.admit(got));
    TRY(out.append({piece.data(), got}));
  }
  return {};
}

Result<bool> DirectoryStore::exists(std::string_view path) {
  const Result<port::FileStat> found = tree_->stat(std::string(path));
  if (found || found.error().code == Code::kNotFound) return found.has_value();
  return found.error();
}

Result<> DirectoryStore::remove(std::string_view path) {
  if (!TRY(exists(path))) return {};
  TRY(tree_->remove(std::string(path)).with("remove " + url_of(path)));
  return sync_parent(std::string(path));
}

// The token is the last name of the page in the prefix's folder.
Result<ObjectPage> DirectoryStore::list_page(std::string_view prefix,
                                             Listing listing,
                                             std::string_view token) {
  constexpr size_t kNameBytesPerPage = 64 * 1024;
  const std::string folder = folder_of(prefix);
  ObjectPage page;
  Result<port::Tree::Page> names = tree_->list_after(folder, std::string(token), kNameBytesPerPage);
  if (!names && names.error().code == Code::kNotFound) return page;
  if (!names) return std::move(names).error().with("list " + path_);
  for (const std::string& name : names->names) {
    if (page.objects.size() >= kEntriesPerPage) return page;
    page.next = name;
    const std::string path = folder + name;
    if (!path.starts_with(prefix)) continue;
    const Result<port::FileStat> stat = tree_->stat(path);
    if (!stat && stat.error().code == Code::kNotFound) continue;
    if (!stat) return stat.error();
    if (stat->type != port::FileType::kDirectory) {
      page.objects.push_back({path, stat->size, stat->modified});
    } else if (listing == Listing::kChildren) {
      page.objects.push_back({path + "/"});
    } else {
      TRY(list(path + "/", listing, [&](const ObjectEntry& object) -> Result<> {
        page.objects.push_back(object);
        return {};
      }));
    }
  }
  if (names->is_last) page.next.clear();
  return page;
}

}  // namespace coracle::backup
