// SPDX-License-Identifier: GPL-2.0-or-later
// What a write does to the size of the store. A store that is full still takes some writes.
#pragma once

#include <cstdint>

#include "store/entry.h"
#include "store/state_machine.h"

namespace coracle::store {

enum class WriteEffect : uint8_t {
  kDeletion,     // a removal, or a step towards one: a grace period, a status, a finalizer
  kSmallUpdate,  // of an object that grows by a few KiB at most
  kGrowth,
};

// Decodes the old and the new object: only for a store that is full.
WriteEffect effect_of(const Mutation& mutation, const StateMachine& state);

}  // namespace coracle::store
