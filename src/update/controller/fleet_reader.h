// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the input of planner.h from the cluster's state.
#pragma once

#include <string>
#include <vector>

#include "controllers/controller.h"
#include "update/controller/planner.h"

namespace coracle::controllers {

Fleet read_fleet(const Now& now);

// A complete or stopped plan runs again when this changes.
std::string update_revision(json::Node spec);

// The Pods that a drain has yet to remove. Those without a controller stay, since nothing would
// replace them. So do those that came after the drain began: they ignore the cordon.
std::vector<api::ObjectRef> pods_to_drain(const Now& now, const FleetNode& node);

}  // namespace coracle::controllers
