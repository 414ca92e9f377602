// SPDX-License-Identifier: GPL-2.0-or-later
// How many Pods one workload may have. Its controller holds all of them while it plans, so a small
// object could otherwise take any amount of memory by its replicas alone.
#pragma once

#include <cstddef>

#include "controllers/controller.h"
#include "controllers/owners.h"

namespace coracle::controllers {

// How many of `missing` Pods one plan may create for `owner`, which has `existing` ones. The rest
// follows in later plans. An owner that is at its limit gets a warning.
size_t creatable_pods(
    const Now& now, const Parsed& owner, size_t existing, size_t missing, api::Plan& plan);

}  // namespace coracle::controllers
