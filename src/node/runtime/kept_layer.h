// SPDX-License-Identifier: GPL-2.0-or-later
// The writable layer of a container in a crash loop. Creating and mounting one changes about ten
// blocks of metadata on the data disk, so the shim keeps it mounted, and the next container gets it
// if the shim found it unchanged. A layer is named by the ID of its first container.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "archive/layer_stack.h"
#include "node/runtime/run_directory.h"
#include "port/sandbox.h"
#include "storage/node/volumes/volumes.h"

namespace coracle::node {

// False for the shim of release 0.1.0, and for containers whose mounts outlast
// them or depend on the attempt.
bool may_keep_layer(port::Disk& disk,
                    const PodDirectories& directories,
                    json::Node pod,
                    json::Node container);

// What the runtime would create in the layer, as paths in the image. Directories end with a slash.
std::vector<std::string> missing_mount_points(port::Disk& disk,
                                              const LayerStack& image,
                                              const std::vector<BindMount>& binds,
                                              std::string_view working_directory);

class KeptLayer {
 public:
  KeptLayer(port::Disk& disk, const PodDirectories& pod, const std::string& name);

  // No file and no termination message. This is known as soon as the container has exited.
  bool is_empty() const;
  // Also the attributes are as they were, and no process of the container is left.
  bool is_unchanged() const;
  // The lowest layer of the overlay. With it, a start leaves the upper directory empty.
  std::string mount_point_directory() const { return data_ + "/mount-points"; }
  // `source` describes all that the overlay is made of, apart from the mount points.
  Result<> create(const std::string& source, const std::vector<std::string>& mount_points);
  bool matches(const std::string& source, const std::vector<std::string>& mount_points) const;
  // Has the shim compare the layer before and after a container.
  void add_stamps(std::vector<port::SandboxMount>& mounts) const;

 private:
  port::Disk& disk_;
  std::string data_;
  std::string bundle_;
  std::string stamps_;  // the start of their paths; a new sandbox has none
};

}  // namespace coracle::node
