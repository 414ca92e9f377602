// SPDX-License-Identifier: GPL-2.0-or-later
// The Linux capabilities of a container, as containerd derives them from its securityContext.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "json/tree.h"

namespace coracle::node {

// Names without "CAP_", in the kernel's order. `available` has a bit for each that the daemon
// holds.
std::vector<std::string_view> container_capabilities(json::Node container, uint64_t available);

}  // namespace coracle::node
