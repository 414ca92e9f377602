// SPDX-License-Identifier: GPL-2.0-or-later
// Says which objects an administrator should delete to free a server's memory.
#pragma once

#include <cstdint>
#include <string>

#include "store/store.h"

namespace coracle::daemon {

struct ObjectCounts {
  uint64_t all = 0;     // apart from Events, which take no memory
  std::string largest;  // such as "61000 pods, 60500 of them in the namespace batch"
};

ObjectCounts count_objects(const store::Store& store);  // It reads all keys, but few objects.

}  // namespace coracle::daemon
