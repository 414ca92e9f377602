// SPDX-License-Identifier: GPL-2.0-or-later
// Switches of the kernel's network, of the network namespace of the calling thread.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace coracle::port_linux {

// `name` as below /proc/sys/net.
Result<std::string> read_sysctl(const std::string& name);
// One that is right already may be read-only.
Result<> set_sysctl(const std::string& name, std::string_view value);

}  // namespace coracle::port_linux
