// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/disk/mount_table.h"

#include <memory>
#include <set>
#include <vector>

#include "archive/rooted_path.h"
#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr size_t kMountTableBytesMax = 4 * 1024 * 1024;

// As realpath(3), but the root is "", and what does not exist is kept.
std::string without_links(port::Tree& root, std::string_view path) {
  const auto look_up = [&root](const PathEntry& entry) -> Result<SymlinkTarget> {
    Result<std::string> target = root.read_link(entry.path);
    return target ? SymlinkTarget(std::move(*target)) : SymlinkTarget();
  };
  const Result<std::string> resolved = resolve_below_root(path, RootEscape::kStayInRoot, look_up);
  const std::string below = resolved ? *resolved : clean_path(path);
  return below.empty() ? below : "/" + below;
}

std::string escaped_as_in_mountinfo(std::string_view path) {
  std::string escaped;
  for (const char c : path) {
    if (c == ' ' || c == '\t' || c == '\n' || c == '\\')
      escaped += {'\\', static_cast<char>('0' + (c >> 6)), static_cast<char>('0' + (c >> 3 & 7)),
                  static_cast<char>('0' + (c & 7))};
    else
      escaped += c;
  }
  return escaped;
}

std::string unescaped_from_mountinfo(std::string_view escaped) {
  std::string path;
  for (size_t at = 0; at < escaped.size(); ++at) {
    const bool is_octal = escaped[at] == '\\' && at + 3 < escaped.size();
    path += is_octal ? static_cast<char>((escaped[at + 1] & 7) << 6 | (escaped[at + 2] & 7) << 3 |
                                         (escaped[at + 3] & 7))
                     : escaped[at];
    at += is_octal ? 3 : 0;
  }
  return path;
}

// The fields of a line of mountinfo.
using MountLine = std::vector<std::string_view>;
enum MountField : uint8_t { kMountDevice = 2, kMountRoot, kMountPoint, kMountOptions, kMountTags };

template <class Visit>
void for_each_mount(const std::string& table, Visit visit) {
  for (const std::string_view line : split(table, '\n')) {
    const MountLine fields = split(line, ' ');
    if (fields.size() > kMountTags) visit(fields);
  }
}

bool is_at_or_below(std::string_view path, std::string_view directory) {
  return directory == "/" || join({path, "/"}).starts_with(join({directory, "/"}));
}

// A path in this process's mount table. The strings are escaped as they are there.
struct MountedPath {
  std::string path;
  NodeMount nearest;
  std::string device;
  std::string path_on_device;
  std::vector<std::string> mounts_below;
};

Result<MountedPath> find_in_mount_table(port::Disk& disk, std::string_view path) {
  const std::string table = TRY(disk.read_file("/proc/self/mountinfo", kMountTableBytesMax));
  const std::unique_ptr<port::Tree> root = TRY(disk.tree("/"));
  MountedPath found;
  found.path = escaped_as_in_mountinfo(without_links(*root, path));
  for_each_mount(table, [&found](const MountLine& line) {
    const std::string_view point = line[kMountPoint];
    if (point.starts_with(found.path + "/")) found.mounts_below.emplace_back(point);
    if (point.size() < found.nearest.point.size() || !is_at_or_below(found.path, point)) return;
    found.nearest = {
        std::string(point), std::string(line[kMountOptions]),
        !line[kMountTags].starts_with("shared:") && !line[kMountTags].starts_with("master:"),
        line[kMountRoot] == "/" && !line[kMountDevice].starts_with("0:")};
    found.device = line[kMountDevice];
    found.path_on_device = join({line[kMountRoot] == "/" ? "" : line[kMountRoot],
                                 found.path.substr(point == "/" ? 0 : point.size())});
  });
  return found;
}

Result<> check_no_mount_below(const MountedPath& found) {
  if (found.mounts_below.empty()) return {};
  return fail(Code::kConflict, join({"a file system is mounted at ", found.mounts_below.back(),
                                     "; unmount it first"}));
}

}  // namespace

std::optional<NodeMount> mount_of(port::Disk& disk, std::string_view path) {
  Result<MountedPath> found = find_in_mount_table(disk, path);
  if (!found || found->nearest.point.empty()) return std::nullopt;
  return std::move(found->nearest);
}

Result<std::vector<std::string>> mounts_below(port::Disk& disk, std::string_view path) {
  const MountedPath found = TRY(find_in_mount_table(disk, path));
  std::vector<std::string> mounts;
  for (const std::string_view point : found.mounts_below)
    mounts.push_back(unescaped_from_mountinfo(point.substr(found.path.size() + 1)));
  return mounts;
}

Result<bool> is_mount_point(port::Disk& disk, std::string_view path) {
  const MountedPath found = TRY(find_in_mount_table(disk, path));
  return found.path == found.nearest.point;
}

Result<> check_no_mount_below(port::Disk& disk, std::string_view path) {
  return check_no_mount_below(TRY(find_in_mount_table(disk, path)));
}

Result<> check_not_mounted(port::Disk& disk, std::string_view path) {
  const MountedPath found = TRY(find_in_mount_table(disk, path));
  TRY(check_no_mount_below(found));
  if (found.path == found.nearest.point)
    return fail(Code::kConflict, join({found.path, " is a mount point; unmount it first"}));
  std::set<uint64_t> namespaces;
  for (const std::string& pid : TRY(disk.list("/proc"))) {
    if (!parse_unsigned(pid)) continue;
    const Result<port::FileStat> own = disk.stat(join({"/proc/", pid, "/ns/mnt"}));
    if (own && namespaces.contains(own->inode)) continue;
    const Result<std::string> table =
        disk.read_file(join({"/proc/", pid, "/mountinfo"}), kMountTableBytesMax);
    if (!table && table.error().code == Code::kTooLarge) return table.error();
    if (!table) continue;  // The process has ended.
    if (own) namespaces.insert(own->inode);
    bool is_used = false;
    for_each_mount(*table, [&](const MountLine& line) {
      is_used = is_used || (line[kMountDevice] == found.device &&
                            is_at_or_below(line[kMountRoot], found.path_on_device));
    });
    if (is_used) return fail(Code::kConflict, join({"process ", pid, " has mounted ", found.path}));
  }
  return {};
}

std::string mount_restrictions(std::string_view options) {
  std::string found;
  for (const std::string_view flag : {"nosuid", "nodev", "noexec"}) {
    if (has_word(options, ',', flag)) found += join({found.empty() ? "" : ",", flag});
  }
  return found;
}

}  // namespace coracle::node
