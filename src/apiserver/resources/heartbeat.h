// SPDX-License-Identifier: GPL-2.0-or-later
// The short forms that keep an agent's heartbeats small: api/network/agent_link.h.
#pragma once

#include "apiserver/request.h"

namespace coracle::apiserver {

// Turns a node's POST to api::kHeartbeatPath into the patch of its Lease, which is then authorized
// and run like any other request. Leaves all other requests as they are.
void expand_heartbeat(http::Request& request);

bool wants_minimal_answer(const Request& request);

}  // namespace coracle::apiserver
