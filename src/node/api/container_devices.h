// SPDX-License-Identifier: GPL-2.0-or-later
// What the devices of a container add to it, whichever runtime starts it.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "port/disk.h"

namespace coracle::node {

inline constexpr std::string_view kOciHookStages =
    "prestart createRuntime createContainer startContainer poststart poststop";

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
    std::string type = {};     // only from CDI
    std::string options = {};  // likewise; comma-separated
  };
  // A CRI runtime resolves the names itself. For crun, cdi.h does.
  struct Cdi {
    std::vector<std::string> names;
    std::vector<std::string> directories;
    uint32_t uid = 0;  // of the container's user, who owns the device files by default
    uint32_t gid = 0;
    // The edits, besides those in `nodes`. They override the container's own settings.
    std::vector<std::string> environment;  // "NAME=value"
    std::vector<Mount> mounts;
    std::vector<std::pair<std::string, std::string>> hooks;  // the stage, and the hook in JSON
    std::vector<uint32_t> groups;
  };
  std::vector<Node> nodes;
  std::vector<Mount> mounts;
  std::vector<std::pair<std::string, std::string>> variables;
  std::vector<std::pair<std::string, std::string>> annotations;  // for a CRI runtime
  Cdi cdi;
};

}  // namespace coracle::node
