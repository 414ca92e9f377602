// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "base/result.h"

namespace coracle::api {

// Whether this is the refusal of a field that upstream has and Coracle lacks.
bool is_unsupported(const Cause& cause);

}  // namespace coracle::api
