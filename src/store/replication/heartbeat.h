// SPDX-License-Identifier: GPL-2.0-or-later
// Writes that may wait: for other writes to share their sync, and in the log before the database
// takes them over.
#pragma once

#include <string_view>

#include "api/object.h"

namespace coracle::store {

bool has_heartbeats(const api::Kind& kind);

// Whether `text`, in normal form, renews a Lease for its holder or changes only a Node's heartbeat
// times. Such a write waits for a shared sync. `text` is empty for a deletion.
bool is_heartbeat(const api::Object& before, std::string_view text);

// Whether the row may stay out of the database for hours, because it will soon change again:
// Events, Leases, heartbeats and Pods in a crash loop. `before` may be null.
bool may_wait(const api::Kind& kind, const api::ObjectRef& before, std::string_view text);

}  // namespace coracle::store
