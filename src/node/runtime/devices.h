// SPDX-License-Identifier: GPL-2.0-or-later
// The devices of the machine, as privileged containers get them.
#pragma once

#include <string>
#include <vector>

#include "port/disk.h"

namespace coracle::node {

struct Device {
  std::string path;
  port::FileStat node;
  std::string access = {};  // what the device cgroup allows an unprivileged container
};

std::vector<Device> host_devices(port::Disk& disk);

}  // namespace coracle::node
