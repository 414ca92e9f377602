// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string_view>

#include "json/tree.h"

namespace coracle::api {

// Nothing of the Pod runs or will run again (upstream IsPodPhaseTerminal).
inline bool has_ended(json::Node pod) {
  const std::string_view phase = pod["status"]["phase"].string();
  return phase == "Succeeded" || phase == "Failed";
}

}  // namespace coracle::api
