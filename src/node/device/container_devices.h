// SPDX-License-Identifier: GPL-2.0-or-later
// What the devices of a container add to it, whichever runtime starts it.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "port/disk.h"

namespace coracle::node {

struct ContainerDevices {
  struct Node {
    std::string host_path;
    std::string container_path;
    std::string permissions;  // for the device cgroup: letters of "rwm"
    port::FileStat stat;
    bool belongs_to_user = false;  // the container's user owns it, whoever does on the host
  };
  struct Mount {
    std::string host_path;
    std::string container_path;
    bool read_only = false;
  };
  std::vector<Node> nodes;
  std::vector<Mount> mounts;
  std::vector<std::pair<std::string, std::string>> variables;
  std::vector<std::pair<std::string, std::string>> annotations;  // for a CRI runtime
};

}  // namespace coracle::node
