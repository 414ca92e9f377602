// SPDX-License-Identifier: GPL-2.0-or-later
// Mounts an NFS share for the daemon itself. Pods get theirs from the shim.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"

namespace coracle::port {

struct NfsShare {
  std::string source;   // "server:/path"
  std::string options;  // as for mount(8)
};

// The mount is in no mount table, so it ends with this object or with the process. Both creating
// and destroying it can block for as long as the server does not answer.
class NfsMount {
 public:
  virtual ~NfsMount() = default;
  virtual const std::string& path() const = 0;  // valid only in this process
};

// It lasts as long as the process, and is safe on any thread.
class NfsClient {
 public:
  // `scratch` is a directory in which it makes a mount point for a moment.
  virtual Result<std::unique_ptr<NfsMount>> mount(const NfsShare& share,
                                                  const std::string& scratch) = 0;

 protected:
  ~NfsClient() = default;
};

}  // namespace coracle::port
