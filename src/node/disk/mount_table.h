// SPDX-License-Identifier: GPL-2.0-or-later
// The node's mounts, from /proc/self/mountinfo.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "port/disk.h"

namespace coracle::node {

struct NodeMount {
  std::string point;            // escaped as in mountinfo
  std::string options;          // of the mount, not of its file system
  bool is_private = false;      // no mount event reaches it or leaves it
  bool has_whole_disk = false;  // the root of a file system that lies on a block device
};

// The mount that `path` is on, once its symbolic links are followed.
std::optional<NodeMount> mount_of(port::Disk& disk, std::string_view path);

// These fail if they cannot read the mount table.
Result<std::vector<std::string>> mounts_below(port::Disk& disk, std::string_view path);  // relative
Result<bool> is_mount_point(port::Disk& disk, std::string_view path);
Result<> check_no_mount_below(port::Disk& disk, std::string_view path);
// kConflict if something is mounted at or below `path`, or if any process has a mount of it or of a
// part of it, as each container has of its volumes.
Result<> check_not_mounted(port::Disk& disk, std::string_view path);

// Which of nosuid, nodev and noexec are among these comma-separated options, in the same form.
std::string mount_restrictions(std::string_view options);

}  // namespace coracle::node
