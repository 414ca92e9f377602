// SPDX-License-Identifier: GPL-2.0-or-later
// The option node-taint.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace coracle {

// "key=value:Effect" and "key:Effect" as the JSON of a Node's spec.taints. Empty if there are none.
Result<std::string> node_taints_json(const std::vector<std::string>& taints);

}  // namespace coracle
