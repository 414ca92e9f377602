// SPDX-License-Identifier: GPL-2.0-or-later
// What the shim does for its Pod, and the daemon must do itself for a Pod of an external runtime.
// Mounts are made in the daemon's mount namespace, and outlive the daemon.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.h"
#include "port/net.h"

namespace coracle::port {

class HostNamespaces {
 public:
  virtual Result<> mount_tmpfs(const std::string& target, const std::string& options) = 0;
  // Binds `path` below the directory `root` to `target`, which it creates. No symbolic link leads
  // out of `root`. Unmounting it never affects the mounts below `root`.
  virtual Result<> bind_beneath(const std::string& root,
                                const std::string& path,
                                const std::string& target) = 0;
  // After a success, nothing is mounted below the directory. It need not exist.
  virtual Result<> unmount_below(const std::string& directory) = 0;
  // TCP within the network namespace at a path.
  virtual Result<std::unique_ptr<Stream>> connect_in(const std::string& network_namespace,
                                                     const Endpoint& to,
                                                     StreamEvents& events) = 0;
  // False for the daemon's own network namespace, and for a path at which none is mounted.
  virtual bool is_other_namespace(const std::string& network_namespace) const = 0;
  virtual int64_t own_pid() const = 0;

 protected:
  ~HostNamespaces() = default;
};

}  // namespace coracle::port
