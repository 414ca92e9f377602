// SPDX-License-Identifier: GPL-2.0-or-later
// What webhooks are told and answer: AdmissionReview of admission.k8s.io/v1.
#pragma once

#include <string>
#include <string_view>

#include "apiserver/admission/reviewed_object.h"
#include "apiserver/exchange.h"
#include "apiserver/extension/outbound.h"
#include "json/writer.h"

namespace coracle::apiserver {

std::string_view operation_of(const Request& request);  // CREATE, UPDATE, DELETE, CONNECT
// The name that admission sees: none for the objects of a deletecollection.
std::string_view reviewed_name(const Request& request);

// The members of an AdmissionRequest but for its objects. Policies see the same as `request`.
void write_attributes(json::Writer& out, const Request& request, const Inquiry& inquiry);
std::string write_review(Request& request, const Inquiry& inquiry, std::string_view object);

struct Verdict {
  json::Node response;  // of the tree that was given
  std::string patch;    // a JSON Patch; empty: nothing is changed
};
// An error is a malformed answer, worded as upstream's VerifyAdmissionResponse.
Result<Verdict> read_verdict(json::Tree& tree, const Heard& heard, std::string_view uid);
// `admission webhook "x" denied the request: why`
Error denial(Request& request, std::string_view webhook, json::Node status);

}  // namespace coracle::apiserver
