// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/mounts.h"

#include <algorithm>

#include "archive/ancestors.h"
#include "base/bytes.h"

namespace coracle::backup {

Result<> check_disk_is_mounted(port::Disk& disk,
                               const std::string& directory,
                               const std::string& data_directory) {
  Error unmounted = fail(Code::kConflict, join({directory,
                                                " is not on a mounted disk of its own; mount "
                                                "the disk, and create the directory on it"}));
  const Result<port::FileStat> own = disk.stat(directory);
  if (!own) return own.error().code == Code::kNotFound ? unmounted : own.error();
  for (const std::string& other : {std::string("/"), data_directory}) {
    if (TRY(disk.stat(other)).file_system == own->file_system) return unmounted;
  }
  // Mount points often lie in a tmpfs, as in /media or /run, and would be lost at the next boot.
  // A tmpfs that is mounted at the directory itself was meant.
  if (TRY(disk.space(directory)).is_in_memory &&
      TRY(disk.stat(directory + "/..")).file_system == own->file_system)
    return unmounted;
  return {};
}

Result<> check_disk_is_still_mounted(port::Disk& disk,
                                     const std::string& directory,
                                     const std::string& record) {
  const uint64_t depth = TRY(mount_depth(disk, directory));
  const std::string text = join({directory, "\n", std::to_string(depth), "\n"});
  const Result<std::string> saved = disk.read_file(record);
  if (!saved && saved.error().code != Code::kNotFound) return saved.error();
  if (saved && *saved == text) return {};
  if (saved && saved->starts_with(directory + "\n") &&
      parse_unsigned(trim(saved->substr(directory.size()))).value_or(0) > depth)
    return fail(Code::kConflict, join({directory,
                                       " is not on the mounted disk that had the last backups; "
                                       "mount it. If they have moved on purpose, remove ",
                                       record}));
  // A full data disk must not stop the backups.
  static_cast<void>(disk.replace_file(record, text, 0600));
  return {};
}

Result<uint64_t> mount_depth(port::Disk& disk, const std::string& directory) {
  const std::vector<port::FileStat> ancestors = TRY(node::ancestors_of(disk, directory));
  const auto is_other = [&](const port::FileStat& each) {
    return each.file_system != ancestors[0].file_system;
  };
  return static_cast<uint64_t>(ancestors.end() - std::ranges::find_if(ancestors, is_other));
}

}  // namespace coracle::backup
