// SPDX-License-Identifier: GPL-2.0-or-later
// What validating and mutating admission policies have in common.
#pragma once

#include "api/crd/admission_expressions.h"
#include "api/kind.h"

namespace coracle::api {

extern const Message kMatchResources, kParamKind, kParamRef, kPolicyVariable;

// All of a policy but what it does; the terms are those of its expressions.
AdmissionTerms check_policy_terms(json::Node spec, Errors& errors);
void check_param_ref(json::Node ref, Errors& errors);

void param_kind_cell(json::Node object, Wall, json::Writer& out);  // of policies
extern const Column kPolicyBindingColumns[3];

}  // namespace coracle::api
