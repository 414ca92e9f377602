// SPDX-License-Identifier: GPL-2.0-or-later
// The counters of what was refused or closed because a share was used up.
#pragma once

#include <string_view>

#include "budget/owner.h"

namespace coracle::budget {

void count_refusal(std::string_view resource, Tier tier, std::string_view owner);
void count_eviction(std::string_view resource, Tier tier, std::string_view owner);

}  // namespace coracle::budget
