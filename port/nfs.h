// SPDX-License-Identifier: GPL-2.0-or-later
// Mounts an NFS share for the daemon itself. Pods get theirs from the shim.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "port/private_mount.h"

namespace coracle::port {

struct NfsShare {
  std::string source;   // "server:/path"
  std::string options;  // as for mount(8)
};

// It lasts as long as the process, and is safe on any thread.
class NfsClient {
 public:
  // `scratch` is a directory in which it makes a mount point for a moment. It can block for as
  // long as the server does not answer.
  virtual Result<std::unique_ptr<PrivateMount>> mount(const NfsShare& share,
                                                      const std::string& scratch) = 0;

 protected:
  ~NfsClient() = default;
};

}  // namespace coracle::port
