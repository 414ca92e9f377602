// SPDX-License-Identifier: GPL-2.0-or-later
// What a Pod takes up on its node while a resize waits there.
#pragma once

#include <cstdint>
#include <string_view>

#include "json/tree.h"

namespace coracle::api {

inline constexpr std::string_view kResizePending = "PodResizePending";

// Whether room is kept for a resize that the node has put off.
enum class Deferred : uint8_t { kCounts, kWaits };

// The Pod with requests and limits as they count for others (upstream component-helpers
// resource.PodRequests, UseStatusResources): what it cannot be given at all it takes from nobody.
// `tree` holds the copy; a Pod that waits for no resize is returned as it is.
json::Node as_allocated(json::Node pod, Deferred deferred, json::Tree& tree);

}  // namespace coracle::api
