// SPDX-License-Identifier: GPL-2.0-or-later
// The devices of a world. The first one is the server's own: it is never cut off and people leave
// its Node alone, so that a pod without wishes always has a place.
#pragma once

#include <cstdint>
#include <iterator>
#include <string_view>

namespace coracle::sim {

inline constexpr std::string_view kNodeNames[] = {"gw1", "gw2", "gw3"};
inline constexpr size_t kNodes = std::size(kNodeNames);

inline constexpr std::string_view kZone = "topology.kubernetes.io/zone";
// What pods compete for: of CPU and memory there is plenty.
inline constexpr std::string_view kModem = "example.com/modem";
inline constexpr int64_t kModemsPerNode = 2;

}  // namespace coracle::sim
