// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/disk/start_reserve.h"

#include <vector>

#include "base/bytes.h"
#include "base/log.h"
#include "base/sort.h"

namespace coracle::node {

namespace {

constexpr uint64_t kReserveFiles = 16;
constexpr uint64_t kReserveFileBytes = uint64_t{16} * 1024;

// Whether the disk could hold the reserve that many times.
bool has_room_for_reserves(port::Disk& disk, const std::string& directory, uint64_t times) {
  const Result<port::Space> space = disk.space(directory);
  if (!space || space->total == 0) return true;  // ramfs has no size
  const bool has_inodes = space->inodes == 0 || space->inodes_free >= kReserveFiles * times;
  return has_inodes && space->available >= kReserveFiles * kReserveFileBytes * times;
}

std::vector<std::string> paths_in(port::Disk& disk, const std::string& directory) {
  Result<std::vector<std::string>> names = disk.list(directory);
  if (!names) return {};
  for (std::string& name : *names)
    name = join({directory, "/", name});
  return std::move(*names);
}

struct ContainerLogFile {
  std::string path;
  uint64_t bytes = 0;
};

std::vector<ContainerLogFile> largest_logs_first(port::Disk& disk, const std::string& directory) {
  std::vector<ContainerLogFile> logs;
  for (const std::string& pod : paths_in(disk, directory + "/pods")) {
    for (const std::string& container : paths_in(disk, pod + "/logs")) {
      for (const std::string& path : paths_in(disk, container)) {
        if (const auto stat = disk.stat(path)) logs.push_back({path, stat->allocated});
      }
    }
  }
  sort(logs,
       [](const ContainerLogFile& a, const ContainerLogFile& b) { return a.bytes > b.bytes; });
  return logs;
}

}  // namespace

void make_room_to_start(port::Disk& disk, const std::string& data_directory) {
  if (has_room_for_reserves(disk, data_directory, 1)) return;
  const std::string reserve = data_directory + "/reserve";
  if (!paths_in(disk, reserve).empty() && disk.remove_tree(reserve)) {
    LOG(kWarn, "node: the data disk is full; released the reserve", kv("path", reserve));
    return;
  }
  for (const ContainerLogFile& log : largest_logs_first(disk, data_directory)) {
    if (has_room_for_reserves(disk, data_directory, 1)) return;
    // A shim may still write to the newest file: emptied, it frees its blocks and goes on.
    const bool is_open = log.path.ends_with(".log");
    if (is_open && log.bytes < kReserveFileBytes) continue;
    if (is_open ? disk.write_file(log.path, {}, 0640) : disk.remove(log.path))
      LOG(kWarn, "node: the data disk is full; discarded a container log", kv("path", log.path));
  }
}

void fill_start_reserve(port::Disk& disk, const std::string& data_directory) {
  const std::string reserve = data_directory + "/reserve";
  const auto last = disk.stat(join({reserve, "/", std::to_string(kReserveFiles)}));
  if ((last && last->size == kReserveFileBytes) || !has_room_for_reserves(disk, data_directory, 8))
    return;
  // Zeros would take no room on a file system that compresses.
  std::string bytes;
  for (uint32_t noise = 1; bytes.size() < kReserveFileBytes; noise = crc32c("noise", noise))
    put_u32(bytes, noise);
  Result<> written = disk.make_directories(reserve);
  for (uint64_t number = 1; written && number <= kReserveFiles; ++number)
    written = disk.write_file(join({reserve, "/", std::to_string(number)}), bytes, 0600);
}

}  // namespace coracle::node
