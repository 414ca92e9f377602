// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/unused_volumes.h"

#include "node/api/spec.h"
#include "storage/api/replication.h"

namespace coracle::node {

UnusedVolumes::UnusedVolumes(json::Node pod) {
  for (const ContainerSpec& container : containers_of(pod)) {
    for (const char* list : {"volumeMounts", "volumeDevices"}) {
      for (const json::Node use : container.node[list])
        used_names_.insert(use["name"].string());
    }
  }
}

bool UnusedVolumes::contains(const VolumeSource& source) const {
  return source.spec()["csi"] && !used_names_.contains(source.volume["name"].string()) &&
         !api::replication_of(source.persistent_volume);
}

}  // namespace coracle::node
