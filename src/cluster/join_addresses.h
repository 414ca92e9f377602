// SPDX-License-Identifier: GPL-2.0-or-later
// The value of the options join and server.
#pragma once

#include <string_view>
#include <vector>

#include "base/result.h"
#include "port/net.h"

namespace coracle::cluster {

// HOST, HOST:PORT or https://HOST:PORT, separated by commas; at least one. A host is an IP
// address or a DNS name, which is looked up for each connection.
Result<std::vector<port::Endpoint>> parse_join_addresses(std::string_view text);

}  // namespace coracle::cluster
