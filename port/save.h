// SPDX-License-Identifier: GPL-2.0-or-later
// The one way to save files durably. After a power cut, either all files of a save have their new
// contents or none has, and each file is complete at every moment.
//
// A single file is synced under a temporary name and then renamed. For several files, a commit
// record lists the CRC-32C of each (docs/formats.md). One sync makes the record and all temporary
// files durable, and a second one the renames, whatever the number of files.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::port {

struct SavedFile {
  std::string path;
  std::optional<std::string> contents;  // without them, the file is removed
  uint32_t permissions = 0600;
};

// The files lie in or below `directory`, which holds the commit record. All saves of a directory
// must use the same queue.
struct FileSet {
  std::string directory;
  std::vector<SavedFile> files;
};

namespace save_detail {

inline constexpr const char* kRecordName = "/save.commit";
inline constexpr const char* kStagedSuffix = ".staged";
inline constexpr std::string_view kRemoved = "-";

inline std::string checksum_text(std::string_view bytes) {
  return std::to_string(crc32c(bytes));
}

inline bool has_checksum(Disk& disk, const std::string& path, std::string_view checksum) {
  const Result<std::string> contents = disk.read_file(path, size_t{64} << 20);
  return contents && checksum_text(*contents) == checksum;
}

// A subdirectory may be a mount point or a link to another file system, which needs its own sync.
inline Result<> sync_file_systems(Disk& disk,
                                  const std::string& directory,
                                  const std::vector<std::string>& paths) {
  std::vector<uint64_t> synced;
  const auto sync = [&](const std::string& each) -> Result<> {
    const uint64_t file_system = TRY(disk.stat(each)).file_system;
    if (std::ranges::count(synced, file_system) > 0) return {};
    synced.push_back(file_system);
    return disk.sync_file_system(each);
  };
  for (const std::string& path : paths)
    TRY(sync(path.substr(0, path.rfind('/'))));
  return sync(directory);
}

// The lines of a commit record, as pairs of a checksum and a path. A torn record has none.
inline std::vector<std::pair<std::string, std::string>> parse_record(const std::string& directory,
                                                                     std::string_view record) {
  std::vector<std::pair<std::string, std::string>> entries;
  const size_t head = record.find('\n');
  if (head == std::string_view::npos) return entries;
  if (record.substr(0, head) != checksum_text(record.substr(head + 1))) return entries;
  for (const std::string_view line : split(record.substr(head + 1), '\n')) {
    const size_t space = line.find(' ');
    if (space != std::string_view::npos)
      entries.emplace_back(line.substr(0, space), join({directory, line.substr(space + 1)}));
  }
  return entries;
}

}  // namespace save_detail

// Completes or undoes a save of several files that was interrupted. A program calls it before it
// reads the files of `directory`. It blocks.
inline Result<> recover_save(Disk& disk, const std::string& directory) {
  namespace detail = save_detail;
  const std::string record_path = directory + detail::kRecordName;
  const Result<std::string> record = disk.read_file(record_path);
  if (!record) return record.error().code == Code::kNotFound ? Result<>() : record.error();
  const auto entries = detail::parse_record(directory, *record);
  std::vector<std::string> paths;
  std::vector<bool> is_staged;
  bool is_committed = true;
  for (const auto& [checksum, path] : entries) {
    paths.push_back(path);
    is_staged.push_back(detail::has_checksum(disk, path + detail::kStagedSuffix, checksum));
    if (checksum != detail::kRemoved && !is_staged.back() &&
        !detail::has_checksum(disk, path, checksum))
      is_committed = false;
  }
  // After a crash of the process alone, the staged files may still be only in the page cache.
  if (is_committed) TRY(detail::sync_file_systems(disk, directory, paths));
  for (size_t i = 0; i < entries.size(); ++i) {
    const std::string staged = paths[i] + detail::kStagedSuffix;
    TRY(is_committed && is_staged[i] ? disk.rename(staged, paths[i]) : disk.remove(staged));
    if (is_committed && entries[i].first == detail::kRemoved) TRY(disk.remove(paths[i]));
  }
  if (is_committed) TRY(detail::sync_file_systems(disk, directory, paths));
  TRY(disk.remove(record_path));
  return disk.sync_directory(directory);
}

// It blocks, so a running daemon uses make_save_job().
inline Result<> save(Disk& disk, const FileSet& set) {
  namespace detail = save_detail;
  if (set.files.empty()) return {};
  TRY(recover_save(disk, set.directory));
  if (const SavedFile& only = set.files.front(); set.files.size() == 1) {
    if (only.contents) return disk.replace_file(only.path, *only.contents, only.permissions);
    TRY(disk.remove(only.path));
    return disk.sync_directory(only.path.substr(0, only.path.rfind('/')));
  }
  std::string lines;
  std::vector<std::string> paths;
  for (const SavedFile& file : set.files) {
    ASSERT(file.path.starts_with(set.directory + "/"));
    lines += file.contents ? detail::checksum_text(*file.contents) : std::string(detail::kRemoved);
    lines += join({" ", std::string_view(file.path).substr(set.directory.size()), "\n"});
    paths.push_back(file.path);
  }
  const std::string record_path = set.directory + detail::kRecordName;
  const auto commit = [&]() -> Result<> {
    TRY(disk.write_file(record_path, join({detail::checksum_text(lines), "\n", lines}), 0600));
    for (const SavedFile& file : set.files) {
      const std::string staged = file.path + detail::kStagedSuffix;
      TRY(disk.remove(staged));  // An old one would keep its permissions.
      if (file.contents) TRY(disk.write_file(staged, *file.contents, file.permissions));
    }
    return detail::sync_file_systems(disk, set.directory, paths);
  };
  if (Result<> committed = commit(); !committed) {
    for (const std::string& path : paths)
      static_cast<void>(disk.remove(path + detail::kStagedSuffix));
    static_cast<void>(disk.remove(record_path));
    return committed;
  }
  for (const SavedFile& file : set.files) {
    TRY(file.contents ? disk.rename(file.path + detail::kStagedSuffix, file.path)
                      : disk.remove(file.path));
  }
  TRY(detail::sync_file_systems(disk, set.directory, paths));
  TRY(disk.remove(record_path));
  // A record that returns after a power cut changes nothing, except that it would remove files
  // again.
  const bool removes =
      std::ranges::any_of(set.files, [](const SavedFile& file) { return !file.contents; });
  return removes ? disk.sync_directory(set.directory) : Result<>();
}

// `done` receives a Result<>.
template <class Done>
std::unique_ptr<Job> make_save_job(Disk& disk, FileSet set, Done done) {
  return make_job(
      IfCancelled::kRun, [&disk, saved = std::move(set)] { return save(disk, saved); },
      std::move(done));
}

// For a private file that belongs to no set.
template <class Done>
std::unique_ptr<Job> make_save_job(Disk& disk, std::string path, std::string contents, Done done) {
  return make_job(
      IfCancelled::kRun,
      [&disk, to = std::move(path), bytes = std::move(contents)] {
        return disk.replace_file(to, bytes, 0600);
      },
      std::move(done));
}

}  // namespace coracle::port
