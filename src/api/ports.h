// SPDX-License-Identifier: GPL-2.0-or-later
// The TCP ports on which Coracle itself listens.
#pragma once

#include <cstdint>

namespace coracle::api {

inline constexpr uint16_t kApiPort = 6443;     // unless configured otherwise
inline constexpr uint16_t kMemberPort = 6444;  // members of the store; their beacon over UDP
inline constexpr uint16_t kAgentPort = 10250;  // API servers ask for logs, usage and streams

}  // namespace coracle::api
