// SPDX-License-Identifier: GPL-2.0-or-later
// The rows of `coracle check` about the host's network: its firewall and its address ranges.
#pragma once

#include <vector>

#include "config/config.h"
#include "port/linux/check/kernel_check.h"

namespace coracle::cli {

void check_host_network(const Config& config, std::vector<port_linux::Finding>& findings);

}  // namespace coracle::cli
