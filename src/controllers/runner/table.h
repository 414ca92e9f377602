// SPDX-License-Identifier: GPL-2.0-or-later
// Every controller, of the core and of the features.
#pragma once

#include <span>

#include "controllers/controller.h"

namespace coracle::controllers {

// All controllers; one row each (table.cc).
std::span<const Controller* const> all_controllers();

}  // namespace coracle::controllers
