// SPDX-License-Identifier: GPL-2.0-or-later
// What the daemon tells the device allocator once.
#pragma once

#include <string>
#include <vector>

#include "node/device/pattern.h"

namespace coracle::node {

struct DeviceOptions {
  std::string node_name;
  std::string data_directory;
  std::string run_directory;
  std::vector<DevicePattern> patterns;
  std::string plugin_directory;   // empty: no plugins
  bool listens_at_start = false;  // otherwise from the first Pod that mounts that directory
  std::vector<std::string> cdi_directories = {"/etc/cdi", "/var/run/cdi"};
};

}  // namespace coracle::node
