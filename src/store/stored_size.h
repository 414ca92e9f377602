// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "base/limits.h"

namespace coracle::store {

// The largest object that a client may write, and what a server adds to it afterwards.
inline constexpr size_t kStoredBytesMax = limits::kObjectBytesMax + 16 * 1024;

}  // namespace coracle::store
