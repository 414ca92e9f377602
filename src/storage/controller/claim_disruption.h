// SPDX-License-Identifier: GPL-2.0-or-later
// Whether the disruption budgets let all Pods of a claim stop. They must stop together, because a
// Pod that replaces one of them cannot start while the claim is locked.
#pragma once

#include <span>
#include <string>

#include "api/client.h"

namespace coracle::controllers {

// Names the budget that forbids evicting these Pods of one namespace. It is empty if none does.
std::string disruption_obstacle(const api::State& state, std::span<const api::ObjectRef> pods);

}  // namespace coracle::controllers
