// SPDX-License-Identifier: GPL-2.0-or-later
// The Pod network of a server that was restored under a name that no Node has. It registers its
// Node itself, and the first part of the cluster's network belongs to a former Node.
#pragma once

#include <optional>

#include "api/client.h"
#include "base/ip.h"

namespace coracle::cluster {

// Nothing if all parts are taken.
std::optional<Networks> first_free_pod_network(const api::State& state, const Networks& cluster);

}  // namespace coracle::cluster
