// SPDX-License-Identifier: GPL-2.0-or-later
// The kind UpdatePlan, and its time window.
#pragma once

#include <cstdint>
#include <string_view>

#include "api/kind.h"

namespace coracle::api {

extern const Kind kUpdatePlan;

inline constexpr std::string_view kUpdateStopped = "Stopped";  // values of status.phase
inline constexpr std::string_view kUpdateComplete = "Complete";

// `window` is a valid spec.window. `local_seconds` count from 1970 in its time zone.
bool is_in_update_window(json::Node window, int64_t local_seconds);

}  // namespace coracle::api
