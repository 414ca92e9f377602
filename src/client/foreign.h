// SPDX-License-Identifier: GPL-2.0-or-later
// What an agent does itself when its API server is not Coracle's.
#pragma once

#include <set>

#include "api/client.h"

namespace coracle::client {

// Without managedFields, which no agent reads, and a Pod with its runtime handler.
api::ObjectRef adapt_foreign(const api::ObjectRef& object);

// The PersistentVolumes that the wanted claims are bound to. A node may not list them.
void add_bound_volumes(const api::State& state, std::set<api::Key>& wanted);

}  // namespace coracle::client
