// SPDX-License-Identifier: GPL-2.0-or-later
// How much storage of the node pods use: what containers wrote over their images, their logs, and
// emptyDir volumes on disk. Counted by walking them in a job; a size is that of the
// allocated blocks, and a file with several names in one directory tree counts once.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/callback.h"
#include "json/tree.h"
#include "node/api/record.h"
#include "node/host/node_context.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

struct Footprint {
  std::optional<port::Space> space;  // of the file system of a part that is a PersistentVolume
  using Sizes = std::map<std::string, uint64_t>;  // bytes by name
  Sizes containers;
  Sizes volumes;    // emptyDirs
  Sizes claims;     // with a quota; they outlive the pod, so `files` and total() leave them out
  Sizes exited;     // containers: what they wrote counts for the node, but not for a limit
  Sizes in_memory;  // volumes in the run directory: they count for the Pod's limit alone
  uint64_t files = 0;
  uint64_t total() const {
    uint64_t sum = 0;
    for (const auto& [name, bytes] : containers)
      sum += bytes;
    for (const auto& [name, bytes] : volumes)
      sum += bytes;
    return sum;
  }
  uint64_t reclaimable() const {
    uint64_t sum = total();
    for (const auto& [name, bytes] : exited)
      sum += bytes;
    return sum;
  }
};
using Footprints = std::map<std::string, Footprint>;  // by uid

using FootprintCallback = Callback<const Footprints&>;

// One directory to walk, and what it counts for.
struct FootprintPart {
  std::string uid;
  std::string name;
  std::string path;
  Footprint::Sizes Footprint::*among = &Footprint::containers;
  std::string volume =
      {};  // A PersistentVolume as JSON. The job finds its directory in place of `path`.
  bool is_walked = true;
};
void add_parts(const NodeContext& around,
               const PodRecord& record,
               json::Node pod,
               std::vector<FootprintPart>& parts);

// Walks the parts in a job.
void measure_footprints(const NodeContext& around,
                        port::JobHandle& handle,
                        std::vector<FootprintPart> parts,
                        FootprintCallback done);

// What the pod's own limits say to it: the message of its eviction, or nothing (upstream
// pkg/kubelet/eviction, localStorageEviction).
bool has_storage_limits(json::Node pod);
std::string storage_excess(json::Node pod, const Footprint& footprint);

}  // namespace coracle::node
