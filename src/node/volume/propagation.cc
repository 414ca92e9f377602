// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/volume/propagation.h"

#include "base/bytes.h"
#include "node/pod/spec.h"

namespace coracle::node {
namespace {

constexpr size_t kMountTableBytesMax = 4 * 1024 * 1024;

// The mount point that `path` is on, if no mount event reaches it or leaves it; else empty.
std::string_view private_mount_of(std::string_view mountinfo, std::string_view path) {
  const std::string inside = join({path, "/"});
  std::string_view nearest;
  bool is_private = false;
  for (const std::string_view line : split(mountinfo, '\n')) {
    const std::vector<std::string_view> fields = split(line, ' ');
    if (fields.size() < 7) continue;
    const std::string_view point = fields[4];
    if (point.size() < nearest.size() || (point != "/" && !inside.starts_with(join({point, "/"}))))
      continue;
    nearest = point;
    is_private = !fields[6].starts_with("shared:") && !fields[6].starts_with("master:");
  }
  return is_private ? nearest : std::string_view();
}

}  // namespace

bool is_mounted_with(json::Node pod, json::Node volume, std::string_view propagation) {
  for (const ContainerSpec& container : containers_of(pod)) {
    for (const json::Node mount : container.node["volumeMounts"]) {
      if (mount["mountPropagation"].string() == propagation &&
          mount["name"].string() == volume["name"].string())
        return true;
    }
  }
  return false;
}

std::string peer_mount_path(const VolumeContext& context, json::Node volume) {
  return join({context.run_directory, "/peers/", volume["name"].string()});
}

std::vector<port::SandboxMount> bidirectional_volumes(const VolumeContext& context) {
  std::vector<port::SandboxMount> mounts;
  for (const json::Node volume : context.pod["spec"]["volumes"]) {
    if (!is_mounted_with(context.pod, volume, "Bidirectional")) continue;
    const Result<std::string> known = volume_root(context, volume);
    if (!known) continue;  // the container's start reports it
    const std::string& root = *known;
    const Result<port::FileStat> found = context.disk.stat(root);
    if (!found || found->type != port::FileType::kDirectory) continue;  // nothing is below it
    if (!volume["hostPath"]) {
      mounts.push_back({"bind", root, root, "rshared"});
    } else if (context.disk.make_directories(peer_mount_path(context, volume), 0700)) {
      mounts.push_back({"peer", root, peer_mount_path(context, volume), {}});
    }
  }
  return mounts;
}

std::vector<std::string> propagation_problems(const VolumeContext& context) {
  std::vector<std::string> problems;
  for (const json::Node volume : context.pod["spec"]["volumes"]) {
    if (!volume["hostPath"] || (!is_mounted_with(context.pod, volume, "HostToContainer") &&
                                !is_mounted_with(context.pod, volume, "Bidirectional")))
      continue;
    const Result<std::string> table =
        context.disk.read_file("/proc/self/mountinfo", kMountTableBytesMax);
    if (!table) break;
    const std::string_view point = private_mount_of(*table, volume["hostPath"]["path"].string());
    if (point.empty()) continue;
    problems.push_back(
        join({"Mounts do not propagate for volume \"", volume["name"].string(), "\", because ",
              point, " is a private mount. Run `mount --make-rshared ", point,
              "` on the node, and create the Pod again"}));
  }
  return problems;
}

}  // namespace coracle::node
