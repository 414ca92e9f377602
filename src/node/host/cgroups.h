// SPDX-License-Identifier: GPL-2.0-or-later
// The control groups of Pods, v1, hybrid or v2, in the kubelet's hierarchy: below the parent are
// the Guaranteed Pods and the groups `burstable` and `besteffort`. The runtime creates containers'
// groups.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/usage.h"
#include "base/result.h"
#include "json/tree.h"
#include "node/api/cgroup_limits.h"
#include "port/disk.h"

namespace coracle::node {

class Cgroups {
 public:
  Cgroups(port::Disk& disk, std::string mount, std::string parent);
  // Creates the Pod's group, or takes over the one that it has, and sets its limits.
  // `all_pods_bytes` limits the memory of all Pods together. A repeated call with the same values
  // costs nothing. Fails if the Pod's memory limit could not be set.
  Result<> configure_pod(std::string_view uid, json::Node pod, int64_t all_pods_bytes);
  void lift_pod_limits(std::string_view uid);        // before those of a container change
  CgroupFeatures features() const;                   // after configure_pod()
  std::string pod_path(std::string_view uid) const;  // "/coracle/burstable/pod<uid>"
  std::string container_path(std::string_view uid, std::string_view container) const;
  // A CRI runtime names the group itself. `container` is "<name>-<attempt>".
  void name_container(std::string_view uid, std::string_view container, std::string group);
  std::string directory(std::string_view path) const { return file("pids", path, {}); }
  std::string freezer_directory(std::string_view path) const { return file("freezer", path, {}); }
  bool had_oom_kill(const std::string& path) const;
  uint64_t processes(const std::string& path) const;  // and their threads
  api::Usage usage(const std::string& path) const;    // of CPU only the counter
  struct MemoryRoom {
    uint64_t limit = 0;
    uint64_t available = 0;
  };
  std::optional<MemoryRoom> room_of_all_pods() const;  // nothing if they have no common limit
  // In place, of a running container. An error leaves what was.
  Result<> limit(const std::string& path, const CgroupLimits& limits) const;
  void remove_pod(std::string_view uid);  // empty groups only: a live process keeps its own
  void remove_parent();                   // if no pod is left in it
  std::vector<std::string> pods() const;  // uids that still have a group

 private:
  struct PodGroup {
    std::string path;
    CgroupLimits limits;
  };
  std::string file(std::string_view controller, std::string_view path, std::string_view name) const;
  Result<> write(std::string_view controller,
                 std::string_view path,
                 std::string_view name,
                 const std::string& text) const;
  void create(const std::string& path);
  bool has_memory_controller() const;
  Result<> set_cpu(const std::string& path, const CgroupLimits& limits) const;
  Result<> set_memory(const std::string& path, int64_t bytes) const;
  void update_burstable();
  std::string existing_pod_path(std::string_view uid) const;
  std::vector<std::string> roots() const;  // one per hierarchy
  port::Disk& disk_;
  std::string mount_;
  std::string parent_;
  bool unified_ = false;
  std::map<std::string, PodGroup, std::less<>> pods_;
  std::map<std::string, std::string> container_groups_;  // by "<uid>/<container name>"
  int64_t all_pods_bytes_ = 0;                           // in force
};

}  // namespace coracle::node
