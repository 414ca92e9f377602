// SPDX-License-Identifier: GPL-2.0-or-later
// Wrong clocks, and what must hold of credentials in spite of them.
#pragma once

#include "tests/sim/servers/cluster.h"

namespace coracle::sim {

// Puts the clock of `device` seconds to decades ahead or behind. All other clocks become right.
void set_one_clock_wrong(Cluster& cluster, Device& device);
void correct_clocks(Cluster& cluster);

// Takes the cluster through clock faults. While one clock is wrong, while none is set, and once all
// are right again, every server accepts every valid credential and refuses every expired one.
void check_credentials_through_clock_faults(Cluster& cluster);

}  // namespace coracle::sim
