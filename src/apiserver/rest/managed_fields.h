// SPDX-License-Identifier: GPL-2.0-or-later
// Who manages which fields (metadata.managedFields), and server-side apply.
//
// Ownership is tracked from an object's creation on. Events and Leases, which are written all the
// time, have none until their first apply, and neither has what release 0.1.0 stored. Then what
// kubectl applied by itself before belongs to "kubectl-client-side-apply", the rest to
// "before-first-apply".
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// The body of an apply patch, merged into what is stored: request.object. 409 for conflicts.
Result<> decode_applied(Parts& parts, Request& request);
// Keeps what a client says about managedFields in a PUT or PATCH, before it is wiped.
void note_managed(Request& request);
// Gives the sender what a create, update or patch changes. After defaults and before admission,
// whose additions belong to nobody.
void track_update(Parts& parts, Request& request);
// Writes metadata.managedFields of the object that is about to be stored.
void settle_managed(Parts& parts, Request& request);

// Writes the entries as they are before admission into the metadata of a copy of the object.
void show_managed(const Request& request, json::Node metadata);
// Takes the entries that admission made of those `shown`. Invalid ones give a warning instead.
void take_patched_managed(Request& request, json::Node metadata, json::Node shown);
// Makes the sender the manager of a body that is not stored, such as a Binding. Only admission sees
// that.
void track_body(Parts& parts, Request& request, const api::FieldType& type);

}  // namespace coracle::apiserver
