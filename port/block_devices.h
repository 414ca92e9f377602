// SPDX-License-Identifier: GPL-2.0-or-later
// What a replicated volume needs of the operating system.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ip.h"
#include "base/result.h"
#include "port/private_mount.h"

namespace coracle::port {

// The device goes away when this object is destroyed and nothing else has it open.
class LoopDevice {
 public:
  virtual ~LoopDevice() = default;
  virtual const std::string& path() const = 0;
};

// All calls block, and are safe on any thread. It lasts as long as the process.
class BlockDevices {
 public:
  // Programs are searched in the PATH, the usual directories and those of drbd-utils.
  virtual bool has_program(std::string_view name) = 0;
  // Waits for its end. The error has the end of its output.
  virtual Result<> run(const std::vector<std::string>& arguments) = 0;
  // Reserves the blocks of the first `bytes` of a file, which it creates or extends, and syncs it.
  virtual Result<> allocate(const std::string& file, uint64_t bytes) = 0;
  virtual Result<std::unique_ptr<LoopDevice>> attach_loop(const std::string& file,
                                                          uint64_t bytes) = 0;
  virtual Result<> resize_loop(const std::string& device, uint64_t bytes) = 0;
  virtual Result<> mount_ext4(const std::string& device,
                              const std::string& target,
                              const std::string& options) = 0;
  // Mounts the ext4 in a file. `scratch` is a directory in which it makes a mount point for a
  // moment.
  virtual Result<std::unique_ptr<PrivateMount>> mount_image(const std::string& file,
                                                            const std::string& scratch) = 0;
  virtual Result<> grow_ext4(const std::string& mount_point, uint64_t blocks) = 0;
  virtual Result<> unmount(const std::string& target) = 0;  // Nothing need be mounted.
  // Sends SIGKILL to all processes in and below a cgroup's directory. It does not wait for them.
  virtual Result<> kill_cgroup(const std::string& directory) = 0;

 protected:
  ~BlockDevices() = default;
};

struct ReplicationLink {
  Ip own;
  Ip peer;
  uint16_t port = 0;  // the same on both
  friend bool operator==(const ReplicationLink&, const ReplicationLink&) = default;
};

// Used on the loop.
class ReplicationFilter {
 public:
  // Only the peer itself may connect to each port, and no Pod of either node. It does nothing if
  // the kernel has these rules already.
  virtual Result<> apply(const std::vector<ReplicationLink>& links,
                         const std::string& pod_link) = 0;

 protected:
  ~ReplicationFilter() = default;
};

}  // namespace coracle::port
