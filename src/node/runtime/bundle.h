// SPDX-License-Identifier: GPL-2.0-or-later
// The OCI runtime configuration of a container: config.json as a pure function of pod, image and
// what the agent prepared. Defaults (capabilities, masked paths, mounts) are containerd's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "image/api/image.h"
#include "json/tree.h"
#include "node/api/cgroup_limits.h"
#include "node/host/users.h"
#include "node/runtime/devices.h"
#include "storage/node/volumes/volumes.h"

namespace coracle::node {

struct Bundle {
  json::Node pod;
  json::Node container;
  const Image& image;
  const ProcessUser& user;
  std::vector<std::string> arguments;
  std::vector<std::string> environment;
  std::vector<BindMount> binds;      // volumes, /etc/hosts and the like, in order
  std::vector<Device> devices = {};  // beside those that every container has
  int64_t sandbox_pid = 0;           // whose namespaces it runs in
  int64_t target_pid = 0;            // whose processes it sees, too; 0: only its own
  std::string cgroup_path;
  int64_t oom_score_adjust = 0;
  uint64_t capabilities = ~uint64_t{0};  // what the daemon may hand on, a bit each
  bool selinux = false;                  // the kernel has it
  CgroupFeatures cgroup_features = {};
  std::string seccomp = {};    // of a Localhost profile
  std::string app_armor = {};  // the name of a loaded profile
  std::string root = "rootfs";
  uint32_t first_host_id = 0;       // of the Pod's user namespace; 0: it has none
  std::string hooks = {};           // in JSON
  bool hook_protects_root = false;  // It makes the root read-only in place of the runtime.
  bool hides_cmdline = false;
};

std::string oci_config(const Bundle& bundle);

// Whether the container gets the Pod's /etc/hosts, /etc/hostname or /etc/resolv.conf read-only.
bool is_read_only_pod_file(json::Node container, std::string_view path);

// Without a profile a container is unconfined, as upstream without seccompDefault.
bool has_seccomp_filter(json::Node pod, json::Node container);

// The pod's or the container's: 1000 for best effort, -997 for guaranteed; never below the daemon's
// own, which only a privileged process could raise above.
int64_t oom_score_adjust(json::Node pod,
                         json::Node container,
                         int64_t memory_capacity,
                         int64_t own);

}  // namespace coracle::node
