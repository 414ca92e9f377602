// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "base/result.h"

namespace coracle::port_linux {

// The chains and rules of all tables as `nft --debug=netlink` shows them, for a device without that
// program. It leaves out the elements of sets, and ends after 1 MiB.
Result<std::string> ruleset_text();

}  // namespace coracle::port_linux
