// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/devices.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"

namespace coracle::node {

namespace {

constexpr size_t kDepthMax = 8;
// A container has its own.
constexpr std::array<std::string_view, 6> kOwn = {"console", "fd", "mqueue", "ptmx", "pts", "shm"};

void add_devices(port::Tree& tree,
                 const std::string& directory,
                 size_t depth,
                 std::vector<Device>& all) {
  const Result<std::vector<std::string>> names = tree.list(directory);
  if (!names || depth > kDepthMax) return;
  for (const std::string& name : *names) {
    if (depth == 0 && std::ranges::find(kOwn, name) != kOwn.end()) continue;
    const std::string path = join({directory, "/", name});
    const Result<port::FileStat> found = tree.stat(path);
    if (!found) continue;
    if (found->type == port::FileType::kDirectory) add_devices(tree, path, depth + 1, all);
    if (found->type == port::FileType::kCharacterDevice ||
        found->type == port::FileType::kBlockDevice)
      all.push_back({"/dev" + path.substr(1), *found});
  }
}

}  // namespace

std::vector<Device> host_devices(port::Disk& disk) {
  std::vector<Device> all;
  const Result<std::unique_ptr<port::Tree>> tree = disk.tree("/dev");
  if (tree) add_devices(**tree, ".", 0, all);
  return all;
}

}  // namespace coracle::node
