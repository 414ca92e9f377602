// SPDX-License-Identifier: GPL-2.0-or-later
// What every new Pod gets from its ServiceAccount, and the tolerations and priority that all Pods
// have.
#pragma once

#include "apiserver/exchange.h"
#include "apiserver/request.h"

namespace coracle::apiserver {

Result<> admit_service_account(Parts& parts, Request& request);
Result<> admit_tolerations(Parts& parts, Request& request);
Result<> admit_priority(Parts& parts, Request& request);
Result<> admit_runtime_class(Parts& parts, Request& request);
// Refuses a resize that the Pod's node could not grant even without other Pods.
Result<> admit_resize(Parts& parts, Request& request);

// Where a Pod runs shows in its labels, so that it can read its own zone (admission plugin
// PodTopologyLabels): from its binding on, or at once if it names its node.
void copy_topology(Parts& parts, std::string_view node, json::Node pod);
Result<> admit_topology(Parts& parts, Request& request);

}  // namespace coracle::apiserver
