// SPDX-License-Identifier: GPL-2.0-or-later
// A second opinion on the scheduler, for the few wishes that errand_nodes.cc gives to pods: slow,
// without memory, and with none of its filters.
#pragma once

#include <string>

#include "api/client.h"

namespace coracle::sim {

// A node that would take the pod, if need be in place of less important ones; empty: none.
std::string place_for(const api::State& state, json::Node pod);
// A pod that has its node shares it with more than is allowed.
bool is_crowded(const api::State& state, json::Node pod);

}  // namespace coracle::sim
