// SPDX-License-Identifier: GPL-2.0-or-later
// Which zone is to use which endpoints where a Service asks for topology-mode Auto: each as many as
// it has of the nodes' CPUs (upstream staging/src/k8s.io/endpointslice/topologycache).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "controllers/census.h"
#include "json/tree.h"

namespace coracle::controllers {

struct TopologyHint {
  std::string_view zone;  // where the endpoint is
  std::string_view hint;  // the zone that is to use it; empty: none
};

bool wants_topology_hints(json::Node service);

// Sets the hints of a Service's ready endpoints. Those that they have stay until a zone has too
// few. Or says why there can be none.
std::string spread_hints(const Census& census, const std::vector<TopologyHint*>& endpoints);

}  // namespace coracle::controllers
