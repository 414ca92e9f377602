// SPDX-License-Identifier: GPL-2.0-or-later
// Configures the kernel's WireGuard through generic netlink.
#pragma once

#include "port/wireguard.h"

namespace coracle::port_linux {

inline constexpr const char* kKernelKind = "wireguard";  // of the link

Result<> add_kernel_device(const std::string& link);
Result<port::WireGuardState> read_kernel_device(const std::string& link);
Result<> change_kernel_device(const std::string& link, const port::WireGuardChange& change);

}  // namespace coracle::port_linux
