// SPDX-License-Identifier: GPL-2.0-or-later
// What the server decides about metadata and status (apiserver pkg/registry/rest create.go and
// update.go).
#pragma once

#include <string>
#include <string_view>

#include "apiserver/exchange.h"
#include "apiserver/request.h"

namespace coracle::apiserver {

// System fields and status wiped.
Result<> settle_create(Request& request);
// New uid, creationTimestamp, name from generateName. After mutating admission, which tells a new
// object by their absence.
void identify_created(Parts& parts, Request& request);
// System fields from the stored object, version and uid checked; status or everything but status
// carried over.
Result<> settle_update(Request& request);
// After defaults: api::settle_zero_values(), for the clients that need it.
void settle_zero_values(const Request& request, json::Node object);
// After Kind::prepare: a Job that came without labels has those that its Pods were given.
void settle_job_labels(const Request& request);
// After defaults: generation follows the spec.
void settle_generation(Request& request);

std::string generated_suffix(port::Random& random);  // five letters that spell no words

}  // namespace coracle::apiserver
