// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/propagation.h"

#include "base/bytes.h"
#include "node/api/spec.h"
#include "node/disk/mount_table.h"
#include "storage/node/volumes/volume_type.h"

namespace coracle::node {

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
    const Result<VolumeLocation> known = locate_volume(context, volume);
    if (!known) continue;  // the container's start reports it
    const std::string& root = known->path;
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
    const auto mount = mount_of(
        context.disk,
        translate_kubelet_path(volume["hostPath"]["path"].string(), context.kubelet_directory));
    if (!mount || !mount->is_private) continue;
    const std::string& point = mount->point;
    problems.push_back(
        join({"Mounts do not propagate for volume \"", volume["name"].string(), "\", because ",
              point, " is a private mount. Run `mount --make-rshared ", point,
              "` on the node, and create the Pod again"}));
  }
  return problems;
}

}  // namespace coracle::node
