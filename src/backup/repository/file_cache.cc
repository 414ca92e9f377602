// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/file_cache.h"

namespace coracle::backup {

std::optional<node::ScratchFile> FileCache::open(const Id& id) const {
  if (!is_enabled()) return std::nullopt;
  Result<std::unique_ptr<port::File>> file = disk_.open(path_of(id), port::OpenMode::kRead);
  if (!file) return std::nullopt;
  const Result<uint64_t> size = (*file)->size();
  if (!size) return std::nullopt;
  return node::ScratchFile(std::move(*file), *size);
}

Result<> FileCache::write(const Id& id, const node::ScratchFile& content) {
  constexpr uint64_t kFreeBytesMin = 1024 * 1024 * 1024;  // or a tenth, as for DiskPressure
  TRY(disk_.make_directories(directory_));
  const port::Space space = TRY(disk_.space(directory_));
  if (space.available < content.size() + std::min(kFreeBytesMin, space.total / 10)) return {};
  const std::unique_ptr<port::File> file = TRY(disk_.open(path_of(id), port::OpenMode::kTruncate));
  return content.for_each_piece([&](std::string_view piece) { return file->append(piece); });
}

void FileCache::add(const Id& id, const node::ScratchFile& content) {
  if (is_enabled() && !write(id, content)) remove(id);
}

void FileCache::remove(const Id& id) {
  if (is_enabled()) static_cast<void>(disk_.remove(path_of(id)));
}

std::vector<Id> FileCache::list() const {
  std::vector<Id> ids;
  if (!is_enabled()) return ids;
  const Result<std::vector<std::string>> names = disk_.list(directory_);
  if (!names) return ids;
  for (const std::string& name : *names) {
    if (const std::optional<Id> id = Id::parse(name)) ids.push_back(*id);
  }
  return ids;
}

}  // namespace coracle::backup
