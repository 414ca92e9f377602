// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/block_volumes.h"

#include "base/bytes.h"
#include "node/api/spec.h"
#include "storage/node/volumes/volume_type.h"

namespace coracle::node {

Result<> add_block_volumes(const VolumeContext& context,
                           json::Node container,
                           ContainerDevices& devices) {
  for (const json::Node device : container["volumeDevices"]) {
    const json::Node volume = find_volume(context.pod, device["name"].string());
    VolumeLocation location = TRY(locate_volume(context, volume));
    const port::FileStat stat = TRY(context.disk.stat(location.path));
    if (stat.type != port::FileType::kBlockDevice)
      return fail(Code::kBadRequest, location.path + " is not a block device");
    devices.nodes.push_back({std::move(location.path), std::string(device["devicePath"].string()),
                             location.is_read_only ? "r" : "rwm", stat, true});
  }
  return {};
}

Result<> check_volume_mode(json::Node pod, std::string_view volume, bool is_block) {
  const std::string_view wrong_list = is_block ? "volumeMounts" : "volumeDevices";
  for (const ContainerSpec& container : containers_of(pod)) {
    for (const json::Node use : container.node[wrong_list]) {
      if (use["name"].string() == volume)
        return fail(Code::kBadRequest,
                    join({"volume ", volume, " has volumeMode ", is_block ? "Block" : "Filesystem",
                          ", but is specified in ", wrong_list}));
    }
  }
  return {};
}

}  // namespace coracle::node
