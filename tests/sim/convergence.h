// SPDX-License-Identifier: GPL-2.0-or-later
// What must hold in a cluster that is left alone. Each rule looks at the whole state and tells the
// first thing that is not so, or "".
#pragma once

#include <string>

#include "api/client.h"
#include "tests/sim/kubelet.h"

namespace coracle::sim {

struct AtRest {
  const api::State& state;
  const Kubelets& kubelets;
};

std::string what_is_missing(const AtRest& cluster);
// Of CronJobs, once the clock has been right for two minutes.
std::string what_is_late(const AtRest& cluster, Wall now);

// How far it has come with a node that stays silent.
enum class Loss : uint8_t {
  kNoticed,       // its grace is over
  kEvicted,       // and the time that pods tolerate it
  kOutOfService,  // a person said so by a taint
  kDeleted,       // a person deleted the Node
};
std::string what_is_missing_after(Loss loss, const AtRest& cluster, std::string_view node);

}  // namespace coracle::sim
