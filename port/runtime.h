// SPDX-License-Identifier: GPL-2.0-or-later
// What the container runtime was built with. crun silently ignores the parts of a container's
// configuration that need a library which it lacks.
#pragma once

#include "base/result.h"

namespace coracle::port {

struct RuntimeFeatures {
  bool capabilities = false;  // libcap, which crun also needs to change the user
  bool seccomp = false;
};

class Runtime {
 public:
  virtual Result<RuntimeFeatures> features() = 0;

 protected:
  ~Runtime() = default;
};

}  // namespace coracle::port
