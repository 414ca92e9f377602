// SPDX-License-Identifier: GPL-2.0-or-later
// The entries of managedFields during a request, for updates and applies alike.
#pragma once

#include <string>
#include <vector>

#include "apiserver/request.h"

namespace coracle::apiserver {

using Entries = std::vector<api::ManagedEntry>;

std::string manager_of(const Request& request);
// The entry of who asks, still without fields.
api::ManagedEntry own_entry(const Request& request, const char* operation);
bool is_same_owner(const api::ManagedEntry& a, const api::ManagedEntry& b);
// The entries of the stored object, with fields as the request's version calls them.
Entries stored_entries(Request& request);
// Takes the entry of the owner of `own` out of the others, if there is one.
void take_own(Entries& entries, api::ManagedEntry& own);
api::FieldSet without_status(Arena& arena, const api::FieldSet& fields);
void forget_hollow(Entries& entries);

}  // namespace coracle::apiserver
