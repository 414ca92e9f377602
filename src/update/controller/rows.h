// SPDX-License-Identifier: GPL-2.0-or-later
// The controllers of this feature, which controllers/runner/table.cc lists.
#pragma once

#include "controllers/controller.h"

namespace coracle::controllers {

extern const Controller kUpdateController;

}  // namespace coracle::controllers
