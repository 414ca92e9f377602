// SPDX-License-Identifier: GPL-2.0-or-later
// Configures wireguard-go through its socket, by WireGuard's cross-platform protocol.
#pragma once

#include "port/wireguard.h"

namespace coracle::port_linux {

inline constexpr const char* kUserspaceProgram = "wireguard-go";

void kill_userspace_device(const std::string& link);  // which removes the link

// kUnavailable: no process listens. kTimeout: it has not answered for 10 s.
Result<port::WireGuardState> read_userspace_device(const std::string& link);
Result<> change_userspace_device(const std::string& link, const port::WireGuardChange& change);

}  // namespace coracle::port_linux
