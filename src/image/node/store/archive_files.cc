// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/store/archive_files.h"

#include <algorithm>
#include <array>

#include "archive/decompress.h"
#include "archive/rooted_path.h"
#include "archive/tar.h"
#include "base/bytes.h"
#include "image/api/manifest.h"

namespace coracle::node {
namespace {

constexpr size_t kArchiveEntriesMax = 16'384;
constexpr size_t kLinkDepthMax = 4;

Error lacks(const std::string& name) {
  return fail(Code::kCorrupt, join({"the archive lacks ", name}));
}

}  // namespace

uint64_t archive_bytes_max(uint64_t compressed_bytes) {
  return std::max(uint64_t{8} << 30, 200 * compressed_bytes);
}

ArchiveFiles::~ArchiveFiles() {
  if (!temporary_.empty()) static_cast<void>(context_.disk.remove(temporary_));
}

Result<> ArchiveFiles::open(const std::string& path) {
  const port::FileStat stat = TRY(context_.disk.stat(path));
  if (stat.type == port::FileType::kDirectory) {
    directory_ = TRY(context_.disk.tree(path));
    return {};
  }
  if (stat.type != port::FileType::kFile)
    return fail(Code::kBadRequest, path + ": neither a file nor a directory");
  tar_path_ = path;
  const std::unique_ptr<port::File> file = TRY(context_.disk.open(path, port::OpenMode::kRead));
  std::array<char, kCompressionMagicBytes> head{};
  const size_t got = TRY(file->read_at(0, head.data(), head.size()));
  if (is_compressed({head.data(), got})) TRY(decompress({*file, 0, stat.size}, stat.size));
  return index_parts();
}

// Members are needed in an order of their own, so a compressed archive is written out first.
Result<> ArchiveFiles::decompress(FileSource compressed, uint64_t size) {
  tar_path_ = temporary_ = context_.paths.temporary(context_.worker.random());
  const auto out = TRY(context_.disk.open(temporary_, port::OpenMode::kTruncate));
  DecompressedSource decompressed(compressed, &context_.worker);
  BoundedSource source(decompressed, context_.worker, archive_bytes_max(size));
  std::array<char, 32768> buffer;
  while (const size_t got = TRY(source.read(buffer.data(), buffer.size()))) {
    TRY(context_.space.charge(got));
    TRY(out->append({buffer.data(), got}));
  }
  return {};
}

Result<> ArchiveFiles::index_parts() {
  const auto file = TRY(context_.disk.open(tar_path_, port::OpenMode::kRead));
  FileSource source(*file, 0, TRY(file->size()));
  TarReader tar(source);
  TarEntry entry;
  while (TRY(tar.next(entry))) {
    if (parts_.size() >= kArchiveEntriesMax)
      return fail(Code::kTooLarge, "the archive has too many entries");
    const std::string name = clean_path(entry.name);
    if (entry.type == TarType::kFile) parts_[name] = {entry.offset, entry.size, {}};
    if (entry.type == TarType::kSymlink)
      parts_[name] = {0, 0, clean_path(join({name, "/../", entry.link}))};
    if (entry.type == TarType::kHardLink) parts_[name] = {0, 0, clean_path(entry.link)};
  }
  return {};
}

Result<ArchiveFiles::Member> ArchiveFiles::member(const std::string& name) const {
  std::string path = clean_path(name);
  if (directory_ != nullptr) {
    Result<std::unique_ptr<port::File>> file = directory_->open(path, port::OpenMode::kRead, 0);
    if (!file) return file.error().code == Code::kNotFound ? lacks(name) : std::move(file).error();
    const uint64_t size = TRY((*file)->size());
    return Member{std::move(*file), 0, size};
  }
  for (size_t depth = 0; depth < kLinkDepthMax; ++depth) {
    const auto at = parts_.find(path);
    if (at == parts_.end()) break;
    const Part& part = at->second;
    if (part.link.empty())
      return Member{TRY(context_.disk.open(tar_path_, port::OpenMode::kRead)), part.offset,
                    part.size};
    path = part.link;
  }
  return lacks(name);
}

std::vector<std::string> ArchiveFiles::list(const std::string& directory) const {
  std::vector<std::string> names;
  if (directory_ != nullptr) {
    if (Result<std::vector<std::string>> listed = directory_->list(directory))
      names = std::move(*listed);
  }
  const std::string prefix = directory + "/";
  for (const auto& [path, part] : parts_) {
    if (path.starts_with(prefix)) names.push_back(path.substr(prefix.size()));
  }
  return names;
}

Result<std::string> ArchiveFiles::text(const std::string& name) const {
  const Member found = TRY(member(name));
  FileSource source = found.content();
  return read_whole(source, kImageMetaBytesMax).with(name);
}

}  // namespace coracle::node
