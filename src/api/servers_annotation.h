// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string_view>

namespace coracle::api {

// On the EndpointSlice default/kubernetes: the addresses of all servers, separated by commas. The
// endpoints name only those that are ready, but agents must remember the others too.
inline constexpr std::string_view kServersAnnotation = "coracle.io/servers";

}  // namespace coracle::api
