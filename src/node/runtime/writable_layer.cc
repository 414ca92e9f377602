// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/writable_layer.h"

#include <memory>
#include <utility>
#include <vector>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr std::string_view kTokenMountPath = "/var/run/secrets/kubernetes.io/serviceaccount";

// The directory that /var/run is in this image. Empty if the container has no token, or if the
// image has an unusual symlink there.
std::string_view token_parent(const LayerStack& image, json::Node container) {
  for (const json::Node mount : container["volumeMounts"]) {
    if (mount["mountPath"].string() != kTokenMountPath) continue;
    const std::optional<LayerStack::Entry> found = image.resolve("var/run");
    if (!found || found->path == "var/run") return "var/run";
    return found->path == "run" ? "run" : "";
  }
  return {};
}

}  // namespace

Result<std::string> mount_point_layer(port::Disk& disk,
                                      const std::string& data_directory,
                                      const LayerStack& image,
                                      json::Node container) {
  const std::string_view parent = token_parent(image, container);
  const std::string_view name = parent.empty() ? "plain" : parent.substr(0, parent.find('/'));
  std::string layer = join({data_directory, "/mount-points/", name});
  std::vector<std::string> paths = {"dev", "proc", "sys"};
  if (!parent.empty()) paths.push_back(join({parent, kTokenMountPath.substr(8)}));
  const auto last = disk.stat(join({layer, "/", paths.back()}));
  if (last && last->mode == 0755) return layer;
  TRY(disk.make_directories(layer, 0755));
  const std::unique_ptr<port::Tree> tree = TRY(disk.tree(layer));
  for (const std::string& path : paths) {
    std::string directory;
    for (const std::string_view part : split(path, '/')) {
      directory = child_path(directory, part);
      TRY(tree->make_directory(directory, 0755));
      TRY(tree->set_mode(directory, 0755));  // whatever the umask is
    }
  }
  return layer;
}

bool may_be_volatile(json::Node pod, std::string_view kernel_version) {
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (volume["persistentVolumeClaim"] || volume["hostPath"]) return false;
  }
  const std::vector<std::string_view> parts =
      split(kernel_version.substr(0, kernel_version.find_first_not_of("0123456789.")), '.');
  if (parts.size() < 2) return false;
  return std::pair(parse_signed(parts[0]).value_or(0), parse_signed(parts[1]).value_or(0)) >=
         std::pair<int64_t, int64_t>(5, 10);
}

}  // namespace coracle::node
