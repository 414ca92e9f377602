// SPDX-License-Identifier: GPL-2.0-or-later
// The `object` and `oldObject` that webhooks and policies see, and how a patched one comes back.
//
// request.object is always what would be stored. Mutating admission sees the object before the
// server drops or overwrites parts of it, so request.sent keeps those parts.
#pragma once

#include <string>
#include <string_view>

#include "api/apply/field_type.h"
#include "apiserver/exchange.h"

namespace coracle::apiserver {

struct Inquiry {
  std::string uid;
  std::string_view operation;     // CREATE, UPDATE, DELETE, CONNECT
  const api::Kind* as = nullptr;  // the version of the resource that the webhook knows
  bool mutating = false;
  std::string old = {};  // what is stored, in that version, if it had to be converted
};

// Whether any webhook or policy is in force. Without one, nothing here is called.
bool has_mutators(const Parts& parts);
bool has_reviewers(const Parts& parts);

// Whether it is about the object itself, not a body of its own, as some subresources have.
bool carries_object(const Request& request);
// The resource that the rules of webhooks and policies must name.
const api::Kind& requested_resource(const Request& request);

// Copies the decoded object to request.sent, before settle_create() or settle_update().
void keep_as_sent(Request& request);
// Whether built-in admission leaves no trace in what mutating admission sees, and so has to run
// again after every patch.
bool is_reviewed_as_sent(const Request& request);

// The object in the request's own version; a null Node for a deletion.
json::Node reviewed_object(Request& request, bool mutating, json::Tree& tree);
// As JSON in the version of the inquiry; empty if there is none.
std::string object_of(Request& request, const Inquiry& inquiry);
std::string old_object_of(Request& request, const Inquiry& inquiry);
api::FieldType reviewed_type(const Request& request, const api::Kind& as);

struct PatchedObject {
  json::Node object;
  const api::Kind& as;  // its version
  bool strict = false;  // unknown fields are an error
};
// Replaces the reviewed object. False: the patch changed nothing.
Result<bool> take_patched(Request& request, const PatchedObject& patched);

}  // namespace coracle::apiserver
