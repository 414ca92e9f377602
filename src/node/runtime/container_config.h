// SPDX-License-Identifier: GPL-2.0-or-later
// A container as any runtime gets it: all references to other API objects, volumes and files of the
// node are resolved. The runtime adds what depends on the image's content, such as the user's
// groups. A job builds it, and syncs nothing.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "image/api/image.h"
#include "json/tree.h"
#include "node/api/cgroup_limits.h"
#include "node/api/container_devices.h"
#include "node/api/node_files.h"
#include "node/api/pod_files.h"
#include "node/api/record.h"
#include "node/api/spec.h"
#include "node/host/machine.h"
#include "storage/node/volumes/volumes.h"

namespace coracle::node {

// What the agent knows about a start, copied on the loop.
struct StartFacts {
  Machine machine;
  ContainerDevices devices;
  std::string cgroup_path;
  CgroupFeatures cgroup_features;
  ClusterNames names;
  std::string resolv_conf;
  std::map<const Image*, std::vector<std::string>> layer_paths = {};  // in the node's own store
};

struct StartContext {
  const NodeFiles& files;
  const StartFacts& facts;
  json::Node pod;
  const ContainerSpec& container;
  const PodRecord& record;  // It may lack other containers that do not run.
  const Image& image;
  const ContainerImages& images;  // includes those of image volumes
  std::string id;                 // "<name>-<attempt>"
  int64_t attempt = 0;
};

struct ContainerConfig : StartContext {
  Variables variables = {};  // without those of the image
  std::string hostname = {};
  std::vector<BindMount> mounts = {};  // /etc/hosts and the like, /dev/shm, and then the volumes
  std::string termination_message_path = {};  // in the container; empty if it has none
  std::string log_path = {};                  // Its directory exists.
  std::string seccomp = {};                   // the text of a Localhost profile
  CgroupLimits limits = {};
  int64_t oom_score_adjust = 0;
};

// The error is the message of CreateContainerConfigError.
Result<ContainerConfig> make_container_config(const StartContext& context,
                                              const VolumeContext& volumes);
// Creates an empty file that any user of the container can write to.
Result<> create_termination_file(port::Disk& disk, const std::string& path);

// The first container of a sandbox writes what they all share: hosts, hostname and resolv.conf.
// This removes those of an earlier sandbox.
Result<> remove_pod_files(const NodeFiles& files, const std::string& uid);

}  // namespace coracle::node
