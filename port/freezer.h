// SPDX-License-Identifier: GPL-2.0-or-later
// Stops all processes of control groups for a bounded time. Its calls block.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace coracle::port {

// The processes run again when this is destroyed, when its time is up, or when this process dies.
class Freeze {
 public:
  virtual ~Freeze() = default;
  virtual bool is_in_time() const = 0;  // It makes no system call that could block.
  virtual bool holds() const = 0;       // It is in time, and nobody else has thawed a group.
};

class Freezer {
 public:
  // `groups` are directories of cgroup v2, or of v1's freezer. It returns once all their processes
  // have stopped, and fails with kTimeout if they have not within `limit`.
  virtual Result<std::unique_ptr<Freeze>> freeze(const std::vector<std::string>& groups,
                                                 Duration limit) = 0;
  virtual void thaw(const std::string& group) = 0;  // that an earlier process may have left frozen

 protected:
  ~Freezer() = default;
};

}  // namespace coracle::port
