// SPDX-License-Identifier: GPL-2.0-or-later
// What happens to a simulated cluster while its users work. A new fault is one row in faults.cc.
#pragma once

#include "tests/sim/servers/cluster.h"

namespace coracle::sim {

// Chosen by chance. It may leave its fault in place, so that the next one adds to it.
void inject_fault(Cluster& cluster);

// Two servers are lost for good, the third is reset, and two new ones join it.
void lose_quorum_and_recover(Cluster& cluster);

}  // namespace coracle::sim
