// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/api/kubelet_directory.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr std::string_view kCsiDirectories[] = {"/pods", "/plugins", "/plugins_registry"};

}  // namespace

std::string default_kubelet_directory(port::Disk& disk, const std::string& run_directory) {
  for (std::string path(kKubeletDirectory); !path.empty(); path.resize(path.rfind('/'))) {
    const Result<port::Space> space = disk.space(path);
    if (space && !space->read_only) return std::string(kKubeletDirectory);
    if (space) break;
  }
  return run_directory + "/kubelet";
}

bool is_kubelet_path(std::string_view path) {
  if (!path.starts_with(kKubeletDirectory)) return false;
  path.remove_prefix(kKubeletDirectory.size());
  while (path.starts_with("//"))
    path.remove_prefix(1);
  return path.empty() || path == "/" ||
         std::ranges::count(kCsiDirectories, path.substr(0, path.find('/', 1))) > 0;
}

bool mounts_kubelet_path(json::Node pod) {
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (is_kubelet_path(volume["hostPath"]["path"].string())) return true;
  }
  return false;
}

std::string translate_kubelet_path(std::string_view path, std::string_view directory) {
  if (!is_kubelet_path(path)) return std::string(path);
  return join({directory, path.substr(kKubeletDirectory.size())});
}

Result<> make_kubelet_directories(port::Disk& disk, std::string_view directory) {
  for (const std::string_view name : kCsiDirectories)
    TRY(disk.make_directories(join({directory, name}), 0750));
  return {};
}

}  // namespace coracle::node
