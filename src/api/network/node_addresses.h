// SPDX-License-Identifier: GPL-2.0-or-later
// Which addresses belong to the nodes themselves.
#pragma once

#include "api/client.h"
#include "base/ip.h"

namespace coracle::api {

bool is_node_address(const State& state, const Ip& address);  // in the status of any Node

}  // namespace coracle::api
