// SPDX-License-Identifier: GPL-2.0-or-later
// What the agent finds of the one before it: Pods that go on, and what none of them owns. Both
// functions block, and run only at the start.
#pragma once

#include "node/pod/pod_dependencies.h"

namespace coracle::node {

Result<> adopt_pods(const PodDependencies& dependencies);
void remove_orphans(NodeContext& node,
                    const PodTable& pods,
                    const PodLinkNames& link_names);  // once all Pods have their actors

}  // namespace coracle::node
