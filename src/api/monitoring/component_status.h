// SPDX-License-Identifier: GPL-2.0-or-later
// ComponentStatus: computed for each request and never stored, so it is not in the table of kinds.
#pragma once

#include "api/kind.h"

namespace coracle::api {

extern const Kind kComponentStatus;

}  // namespace coracle::api
