// SPDX-License-Identifier: GPL-2.0-or-later
// Preemption: which pods of lower priority must go, and where, so that a pod that fits nowhere does
// (upstream plugins/defaultpreemption, framework/preemption).
#pragma once

#include <span>
#include <string>
#include <vector>

#include "scheduler/choose.h"

namespace coracle::scheduler {

// A PodDisruptionBudget as far as it matters here.
struct Preemption {
  std::string node;              // empty: nothing can be done
  std::vector<PodName> victims;  // most important first
  std::string message;           // then why: "preemption: 0/3 nodes are available: ..."
  uint32_t helped_by = 0;        // and what may change it
};

// Takes pods off the board to try and puts all of them back. `start` is where the search among
// nodes begins.
Preemption find_victims(
    Board& board, const Shape& pod, const Choice& choice, const api::State& state, size_t start);

}  // namespace coracle::scheduler
