// SPDX-License-Identifier: GPL-2.0-or-later
// MutatingAdmissionPolicy and its binding: changes to what is written, in CEL. What they share with
// validating policies is in policy_terms.cc.
#include "api/kinds/admissionregistration/admission_policy.h"
#include "api/kinds/admissionregistration/policy_terms.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kExpressionFields[] = {text("expression", 1).about("In CEL.")};
constexpr Message kApplyConfiguration{"io.k8s.api.admissionregistration.v1.ApplyConfiguration",
                                      kExpressionFields};
constexpr Message kJsonPatch{"io.k8s.api.admissionregistration.v1.JSONPatch", kExpressionFields};

constexpr Field kMutationFields[] = {
    text("patchType", 2)
        .required()
        .one_of("ApplyConfiguration|JSONPatch")
        .about("ApplyConfiguration or JSONPatch."),
    object("applyConfiguration", 3, kApplyConfiguration).about("Makes an Object{} to be merged."),
    object("jsonPatch", 4, kJsonPatch).about("Makes a list of JSONPatch{}."),
};
constexpr Message kMutation{"io.k8s.api.admissionregistration.v1.Mutation", kMutationFields};

constexpr Field kSpecFields[] = {
    object("paramKind", 1, kParamKind).about("What `params` is, if it is used."),
    object("matchConstraints", 2, kMatchResources).about("Which requests are changed."),
    list("variables", 3, kPolicyVariable).about("Values that expressions share."),
    list("mutations", 4, kMutation).about("The changes, in order."),
    text("failurePolicy", 5)
        .otherwise("\"Fail\"")
        .one_of("Fail|Ignore")
        .about("Failure policy for errors in expressions."),
    list("matchConditions", 6, kMatchCondition).keyed_by("name").about("Further conditions."),
    text("reinvocationPolicy", 7)
        .one_of("IfNeeded|Never")
        .about("Whether the policy is invoked again after later mutations."),
};
constexpr Message kSpec{"io.k8s.api.admissionregistration.v1.MutatingAdmissionPolicySpec",
                        kSpecFields};
constexpr Field kPolicyFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kSpec).about("The policy."),
};
constexpr Message kPolicy{"io.k8s.api.admissionregistration.v1.MutatingAdmissionPolicy",
                          kPolicyFields,
                          "MutatingAdmissionPolicy mutates objects with CEL expressions."};

constexpr Field kBindingSpecFields[] = {
    text("policyName", 1).about("The policy that is to be in force."),
    object("paramRef", 2, kParamRef).about("Its parameters."),
    object("matchResources", 3, kMatchResources).about("Which of its requests are changed."),
};
constexpr Message kBindingSpec =
    Message{"io.k8s.api.admissionregistration.v1.MutatingAdmissionPolicyBindingSpec",
            kBindingSpecFields}
        .with_strict_rules(check_policy_name);
constexpr Field kBindingFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kBindingSpec).about("What is in force, and where."),
};
constexpr Message kBinding{"io.k8s.api.admissionregistration.v1.MutatingAdmissionPolicyBinding",
                           kBindingFields,
                           "MutatingAdmissionPolicyBinding puts a policy into force."};

void mutations_cell(json::Node object, Wall, json::Writer& out) {
  out.value(static_cast<int64_t>(object["spec"]["mutations"].size()));
}
constexpr Column kPolicyColumns[] = {
    {.name = "Mutations", .cell = mutations_cell, .type = "integer"},
    {.name = "ParamKind", .cell = param_kind_cell},
    kAgeColumn,
};

// Nothing is left to be changed of what is deleted.
void check_operations(json::Node match, std::string_view path, Errors& errors) {
  constexpr std::string_view kOperations = "*|CREATE|UPDATE|CONNECT";
  for (const json::Node rule : match["resourceRules"]) {
    for (const json::Node each : rule["operations"]) {
      if (!is_one_of(each.string(), kOperations))
        errors.not_supported(field(path, "resourceRules.operations"), each, kOperations);
    }
  }
}

void check_mutation(json::Node mutation,
                    const std::string& path,
                    const AdmissionTerms& terms,
                    Errors& errors) {
  const std::string_view type = mutation["patchType"].string();
  const bool patch = type == "JSONPatch";
  if (!patch && type != "ApplyConfiguration") return;
  const char* const wanted = patch ? "jsonPatch" : "applyConfiguration";
  const char* const other = patch ? "applyConfiguration" : "jsonPatch";
  if (mutation[other]) {
    errors.invalid(field(path, other), join({"{", other, "}"}),
                   join({"must not be specified when patchType is ", type}));
  }
  const std::string at = field(path, wanted);
  if (!mutation[wanted])
    return errors.required(at, join({"must be specified when patchType is ", type}));
  check_admission_expression(mutation[wanted]["expression"], field(at, "expression"),
                             patch ? cel::Type::kList : cel::Type::kMap, terms, errors);
}

void validate_policy(json::Node policy, Errors& errors) {
  const json::Node spec = policy["spec"];
  AdmissionTerms terms = check_policy_terms(spec, errors);
  terms.changes = true;
  check_operations(spec["matchConstraints"], "spec.matchConstraints", errors);
  if (spec["reinvocationPolicy"].string().empty()) errors.required("spec.reinvocationPolicy");
  if (spec["mutations"].size() == 0)
    errors.required("spec.mutations", "mutations must contain at least one item");
  size_t index = 0;
  for (const json::Node mutation : spec["mutations"])
    check_mutation(mutation, item("spec.mutations", index++), terms, errors);
}

void validate_binding(json::Node binding, Errors& errors) {
  if (binding["spec"]["policyName"].string().empty()) errors.required("spec.policyName");
  check_param_ref(binding["spec"]["paramRef"], errors);
  check_operations(binding["spec"]["matchResources"], "spec.matchResources", errors);
}

}  // namespace

constinit const Kind kMutatingAdmissionPolicy{.group = "admissionregistration.k8s.io",
                                              .version = "v1",
                                              .name = "MutatingAdmissionPolicy",
                                              .plural = "mutatingadmissionpolicies",
                                              .singular = "mutatingadmissionpolicy",
                                              .categories = "api-extensions",
                                              .namespaced = false,
                                              .message = &kPolicy,
                                              .columns = kPolicyColumns,
                                              .bumps_generation = true,
                                              .validate = validate_policy};

constinit const Kind kMutatingAdmissionPolicyBinding{.group = "admissionregistration.k8s.io",
                                                     .version = "v1",
                                                     .name = "MutatingAdmissionPolicyBinding",
                                                     .plural = "mutatingadmissionpolicybindings",
                                                     .singular = "mutatingadmissionpolicybinding",
                                                     .categories = "api-extensions",
                                                     .namespaced = false,
                                                     .message = &kBinding,
                                                     .columns = kPolicyBindingColumns,
                                                     .bumps_generation = true,
                                                     .validate = validate_binding};

}  // namespace coracle::api
