// SPDX-License-Identifier: GPL-2.0-or-later
// Everything between "this container shall start" and the order to the sandbox: environment, user,
// volumes, files, OCI bundle on disk. It runs in a job, and syncs nothing.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/client.h"
#include "base/result.h"
#include "json/tree.h"
#include "node/device/container_devices.h"
#include "node/pod/pod_files.h"
#include "node/pod/pod_images.h"
#include "node/pod/record.h"
#include "node/pod/spec.h"
#include "node/surroundings.h"
#include "node/volume/volumes.h"
#include "port/sandbox.h"

namespace coracle::node {

// What the agent knows about a start, copied on the loop.
struct StartFacts {
  Machine machine;
  ContainerDevices devices;
  std::string cgroup_path;
  CgroupFeatures cgroup_features;
  ClusterNames names;
  std::string resolv_conf;
  std::shared_ptr<port::Runtime> runtime;
  std::map<const Image*, std::vector<std::string>> layer_paths = {};
  int64_t cri_pid = 0;  // With a CRI runtime, this process sees all volumes.
  std::string cri_sub_path_directory = {};
};

struct StartContext {
  const NodeFiles& files;
  const StartFacts& facts;
  const VolumeContext& volumes;  // without the sandbox's PID
  json::Node pod;
  const ContainerSpec& container;
  const PodRecord& record;
  const Image& image;
  const ContainerImages& images;  // includes those of image volumes
  const Place& place;
  std::string id;  // "<name>-<attempt>"
  int64_t attempt = 0;
  int64_t sandbox_pid = 0;
  int64_t first_pid = 0;  // see port::Sandbox
};

struct PreparedContainer {
  port::ContainerStart start;
  std::string user;  // as in ContainerState
  bool recursive_read_only = false;
  std::string layer = {};  // as in ContainerState
};

// The error's message is that of CreateContainerConfigError.
Result<PreparedContainer> prepare_container(const StartContext& context);

// The first container of a sandbox writes what they all share: hosts, hostname and resolv.conf.
// This removes those of an earlier sandbox.
Result<> remove_pod_files(const NodeFiles& files, const std::string& uid);

// On the data disk: what the container writes, and a symlink to its config.json.
std::string bundle_path(const NodeFiles& files, const std::string& uid, const std::string& id);
// The directory of a running container's config.json, by a path that avoids the data disk.
std::string config_directory(const NodeFiles& files, const std::string& uid, const std::string& id);
std::string log_path(const NodeFiles& files,
                     const std::string& uid,
                     const std::string& container,
                     int64_t attempt);
std::string termination_path(const NodeFiles& files, const std::string& uid, const std::string& id);
std::string shm_path(const NodeFiles& files, const std::string& uid);

}  // namespace coracle::node
