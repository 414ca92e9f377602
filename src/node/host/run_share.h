// SPDX-License-Identifier: GPL-2.0-or-later
// A Pod's share of the run directory, which is in memory. Files whose size the Pod's author chooses
// are charged before they are written.
//
// Each Pod can always have kRunShareMinimum. Beyond that, Pods draw on a common pool: one Pod may
// have half of what all others leave, and one namespace three quarters of what the other
// namespaces leave. The charges are in a file in the Pod's run directory, so they outlive the
// daemon and disappear with the files that they stand for.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::node {

inline constexpr uint64_t kRunShareMinimum = uint64_t{128} * 1024;

// What a file takes in tmpfs: its inode, and whole pages.
uint64_t run_file_bytes(uint64_t content_bytes);

class RunShare {
 public:
  RunShare(port::Disk& disk, std::string pod_run_directory, std::string_view ns);

  // Replaces the earlier charge of `item`, which has no line break. An error changes nothing.
  Result<> charge(const std::string& item, uint64_t bytes);
  void release(const std::string& item);
  Result<> save();

 private:
  uint64_t limit();

  port::Disk& disk_;
  const std::string directory_;
  const std::string ns_;
  std::map<std::string, uint64_t> charges_;
  uint64_t total_ = 0;
  std::optional<uint64_t> limit_;  // It is computed only for a Pod that exceeds the minimum.
  bool is_changed_ = false;
};

// Before a container's configuration is written. The charge includes the runtime's copy of it.
Result<> charge_container_config(port::Disk& disk,
                                 const std::string& pod_run_directory,
                                 std::string_view ns,
                                 std::string_view container,
                                 size_t config_bytes);

}  // namespace coracle::node
