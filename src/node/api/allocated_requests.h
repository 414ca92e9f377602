// SPDX-License-Identifier: GPL-2.0-or-later
// The resources that a Pod has been given, which a resize that waits has not changed yet.
#pragma once

#include <map>
#include <string>

#include "json/tree.h"
#include "node/api/record.h"

namespace coracle::node {

// `owner` is a container or a Pod's spec. Its own resources count unless the record has some.
json::Node resources_in_force(json::Node owner, const std::string& recorded, json::Tree& tree);

// The requests of the whole Pod with its overhead, as quantities by resource name.
std::map<std::string, std::string> allocated_requests(json::Node pod, const PodRecord& record);

}  // namespace coracle::node
