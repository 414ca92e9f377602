// SPDX-License-Identifier: GPL-2.0-or-later
// What the agent finds of the one before it: Pods that go on, and what none of them owns. Both
// functions block, and run only at the start.
#pragma once

#include "node/surroundings.h"

namespace coracle::node {

Result<> adopt_pods(Surroundings& node);
void remove_orphans(Surroundings& node);  // once all Pods have their actors

}  // namespace coracle::node
