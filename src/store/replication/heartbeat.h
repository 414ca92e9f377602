// SPDX-License-Identifier: GPL-2.0-or-later
// Writes that say little more than "still here": Leases, Events, and an object that differs from
// the one before only in the times of its heartbeats. Nobody misses them for a moment, so they may
// wait for company on their way to the disk.
#pragma once

#include <string_view>

#include "api/object.h"

namespace coracle::store {

// `text` in normal form; `before` may be null.
bool may_wait(const api::Kind& kind, const api::ObjectRef& before, std::string_view text);

}  // namespace coracle::store
