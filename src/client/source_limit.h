// SPDX-License-Identifier: GPL-2.0-or-later
// The limit on the Secrets and ConfigMaps that an agent holds. One that exceeds it is replaced by a
// placeholder, so that only the Pods that need it fail.
#pragma once

#include "api/client.h"

namespace coracle::client {

// `object`, or a placeholder with its name and version if `cache` has no space for it. All may have
// three quarters of `budget_bytes`, and those of one namespace half.
api::ObjectRef fit_source(const api::State& cache, api::ObjectRef object, size_t budget_bytes);
bool is_placeholder(const api::Object& object);
bool frees_source_memory(const api::Change& change);

}  // namespace coracle::client
