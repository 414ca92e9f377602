// SPDX-License-Identifier: GPL-2.0-or-later
// The fixed ports on which Coracle itself listens. network/api/listeners.h has all of them.
#pragma once

#include <cstdint>

namespace coracle::api {

inline constexpr uint16_t kApiPort = 6443;     // unless configured otherwise
inline constexpr uint16_t kMemberPort = 6444;  // members of the store; their beacon over UDP
inline constexpr uint16_t kAgentPort = 10250;  // API servers ask for logs, usage and streams
inline constexpr uint16_t kDnsListenPort = 10053;
inline constexpr uint16_t kPathMessagePort = 10054;  // inside WireGuard
inline constexpr uint16_t kProxyStatusPort =
    10249;  // at 127.0.0.1; tools ask it for the proxy's mode

}  // namespace coracle::api
