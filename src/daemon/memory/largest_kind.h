// SPDX-License-Identifier: GPL-2.0-or-later
// Says which objects an administrator should delete to free a server's memory.
#pragma once

#include <cstdint>
#include <string>

#include "budget/shares.h"
#include "store/store.h"

namespace coracle::daemon {

struct ObjectCounts {
  uint64_t all = 0;    // apart from Events, which usually take no memory
  std::string advice;  // a sentence without its full stop; empty if there are few objects
};

// It reads all keys, but few objects.
ObjectCounts count_objects(const store::Store& store, const budget::Shares& shares);

}  // namespace coracle::daemon
