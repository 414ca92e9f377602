// SPDX-License-Identifier: GPL-2.0-or-later
// Deleting a file leaves its bytes on the disk. This is for files that hold keys or Secrets.
#pragma once

#include <algorithm>
#include <string>

#include "port/disk.h"

namespace coracle::port {

// Overwrites the file at `path` with zeros. It leaves links and special files alone, and also a
// file that has another name, which may be somebody else's.
inline Result<> overwrite_file(Tree& tree, const std::string& path) {
  const Result<FileStat> stat = tree.stat(path);
  if (!stat) return stat.error().code == Code::kNotFound ? Result<>() : stat.error();
  if (stat->type != FileType::kFile || stat->links != 1 || stat->size == 0) return {};
  const std::unique_ptr<File> file = TRY(tree.open(path, OpenMode::kReadWrite, 0600));
  const std::string zeros(size_t{64} << 10, '\0');
  for (uint64_t at = 0; at < stat->size; at += zeros.size()) {
    const auto bytes = static_cast<size_t>(std::min<uint64_t>(zeros.size(), stat->size - at));
    TRY(file->write_at(at, {zeros.data(), bytes}));
  }
  return file->sync();
}

// The file is renamed first, so that a power cut leaves no zeros under its name. A full
// copy-on-write file system cannot overwrite, and the file must go all the same.
inline Result<> erase_file(Disk& disk, const std::string& path) {
  const size_t slash = path.rfind('/');
  const std::string directory = slash == std::string::npos ? "." : path.substr(0, slash + 1);
  const std::string doomed = path + ".erasing";
  if (!disk.stat(path) && !disk.stat(doomed)) return disk.remove(path);
  if (disk.rename(path, doomed)) TRY(disk.sync_directory(directory));
  if (const Result<std::unique_ptr<Tree>> tree = disk.tree(directory))
    static_cast<void>(overwrite_file(**tree, doomed.substr(slash + 1)));
  TRY(disk.remove(doomed));
  return disk.remove(path);
}

}  // namespace coracle::port
