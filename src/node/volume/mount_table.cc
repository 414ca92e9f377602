// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/volume/mount_table.h"

#include <memory>
#include <vector>

#include "base/bytes.h"
#include "node/rooted_path.h"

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

}  // namespace

std::optional<NodeMount> mount_of(port::Disk& disk, std::string_view path) {
  const Result<std::string> table = disk.read_file("/proc/self/mountinfo", kMountTableBytesMax);
  const Result<std::unique_ptr<port::Tree>> root = disk.tree("/");
  if (!table || !root) return std::nullopt;
  const std::string inside = escaped_as_in_mountinfo(without_links(**root, path)) + "/";
  std::optional<NodeMount> nearest;
  for (const std::string_view line : split(*table, '\n')) {
    const std::vector<std::string_view> fields = split(line, ' ');
    if (fields.size() < 7) continue;
    const std::string_view point = fields[4];
    if (nearest && point.size() < nearest->point.size()) continue;
    if (point != "/" && !inside.starts_with(join({point, "/"}))) continue;
    nearest = {std::string(point), std::string(fields[5]),
               !fields[6].starts_with("shared:") && !fields[6].starts_with("master:")};
  }
  return nearest;
}

std::string mount_restrictions(std::string_view options) {
  std::string found;
  for (const std::string_view flag : {"nosuid", "nodev", "noexec"}) {
    if (has_word(options, ',', flag)) found += join({found.empty() ? "" : ",", flag});
  }
  return found;
}

}  // namespace coracle::node
