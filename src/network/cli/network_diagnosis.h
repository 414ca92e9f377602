// SPDX-License-Identifier: GPL-2.0-or-later
// Names the likely cause of what `coracle network check` has measured.
#pragma once

#include <string>

#include "json/tree.h"

namespace coracle::cli {

struct PathMeasurement {
  bool reaches_pods = false;  // in the primary family
  bool loses_second_family = false;
  bool reaches_host = false;  // at the node's own address, outside any tunnel
  int64_t mtu = 0;
};

// `report` is the daemon's, and `node` one of its nodes. Empty: the path works.
std::string diagnose_path(json::Node report, json::Node node, const PathMeasurement& measured);
// For a path that works, but through a relay that an open port would make needless.
std::string advise_on_path(json::Node node);

}  // namespace coracle::cli
