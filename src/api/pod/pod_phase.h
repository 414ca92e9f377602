// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string_view>

#include "api/object.h"
#include "api/skim.h"
#include "base/search.h"
#include "json/tree.h"

namespace coracle::api {

// Nothing of the Pod runs or will run again (upstream IsPodPhaseTerminal).
inline bool has_ended(json::Node pod) {
  const std::string_view phase = pod["status"]["phase"].string();
  return phase == "Succeeded" || phase == "Failed";
}

// The same without parsing.
inline bool has_ended(const Object& pod) {
  const std::string_view phase = skim(pod.text(), {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed";
}

// It may be running, or the scheduler has found room for it.
inline bool has_a_place(const Object& pod) {
  const std::string_view rest = pod.after_metadata();
  return (contains(rest, "\"startTime\":") || contains(rest, "\"PodScheduled\"")) &&
         !has_ended(pod);
}

}  // namespace coracle::api
