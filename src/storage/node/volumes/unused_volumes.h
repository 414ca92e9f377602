// SPDX-License-Identifier: GPL-2.0-or-later
// The CSI volumes of a Pod that no container mounts or maps. As with a kubelet, their drivers are
// not called until an ephemeral container uses them.
#pragma once

#include <set>
#include <string_view>

#include "storage/node/volumes/volume_type.h"

namespace coracle::node {

class UnusedVolumes {
 public:
  explicit UnusedVolumes(json::Node pod);
  bool contains(const VolumeSource& source) const;

 private:
  std::set<std::string_view> used_names_;  // They point into the Pod.
};

}  // namespace coracle::node
