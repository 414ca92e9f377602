// SPDX-License-Identifier: GPL-2.0-or-later
// ValidatingAdmissionPolicy and its binding. The texts are those of kubernetes
// pkg/apis/admissionregistration/validation. What upstream's controller finds out about the types
// of a policy is found out when it is written.
#include "api/kinds/admissionregistration/admission_policy.h"

#include <set>

#include "api/kinds/admissionregistration/policy_terms.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"
#include "base/bytes.h"
#include "json/query.h"

namespace coracle::api {
namespace {

constexpr size_t kWarningMax = 4096;  // bytes about one expression

void check_actions(json::Node actions, std::string_view path, Errors& errors) {
  constexpr std::string_view kActions = "Audit|Deny|Warn";
  std::set<std::string_view> seen;
  size_t index = 0;
  for (const json::Node each : actions) {
    const std::string at = item(path, index++);
    if (!is_one_of(each.string(), kActions)) errors.not_supported(at, each, kActions);
    if (seen.contains(each.string())) errors.duplicate(at, each);
    seen.insert(each.string());
  }
  if (seen.contains("Deny") && seen.contains("Warn"))
    errors.invalid(path, actions,
                   "must not contain both Deny and Warn (repeating the same validation failure "
                   "information in the API response and headers serves no purpose)");
}

constexpr Field kValidationFields[] = {
    text("expression", 1).listed().about("CEL expression that must be true."),
    text("message", 2).about("Message returned when the validation fails."),
    text("reason", 3)
        .one_of("Forbidden|Invalid|RequestEntityTooLarge|Unauthorized")
        .about("Reason of the refusal."),
    text("messageExpression", 4).about("CEL expression that produces the message."),
};
constexpr Message kValidation{"io.k8s.api.admissionregistration.v1.Validation", kValidationFields};

constexpr Field kAuditFields[] = {text("key", 1).listed(), text("valueExpression", 2).listed()};
constexpr Message kAuditAnnotation{"io.k8s.api.admissionregistration.v1.AuditAnnotation",
                                   kAuditFields};

constexpr Field kPolicySpecFields[] = {
    object("paramKind", 1, kParamKind).about("What `params` is, if it is used."),
    object("matchConstraints", 2, kMatchResources).about("Requests that are validated."),
    list("validations", 3, kValidation).about("Validations that the requests must pass."),
    text("failurePolicy", 4)
        .otherwise("\"Fail\"")
        .one_of("Fail|Ignore")
        .about("Failure policy for errors in expressions."),
    list("auditAnnotations", 5, kAuditAnnotation)
        .about("Annotations for the audit events of requests."),
    list("matchConditions", 6, kMatchCondition).keyed_by("name").about("Further conditions."),
    list("variables", 7, kPolicyVariable).keyed_by("name").about("Values that expressions share."),
};
constexpr Message kPolicySpec{"io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicySpec",
                              kPolicySpecFields};

void check_expression_warning(const Members& of) {
  of.require("fieldRef|warning");
}

constexpr Field kWarningFields[] = {
    text("fieldRef", 2).listed().about("Path of the field that holds the expression."),
    text("warning", 3).listed().about("What is wrong with it."),
};
constexpr Message kExpressionWarning =
    Message{"io.k8s.api.admissionregistration.v1.ExpressionWarning", kWarningFields}
        .with_strict_rules(check_expression_warning);
constexpr Field kTypeCheckingFields[] = {
    list("expressionWarnings", 1, kExpressionWarning).about("Expressions with type errors."),
};
constexpr Message kTypeChecking{"io.k8s.api.admissionregistration.v1.TypeChecking",
                                kTypeCheckingFields};
constexpr Field kPolicyStatusFields[] = {
    int64("observedGeneration", 1).or_zero().about("Generation observed by the controller."),
    object("typeChecking", 2, kTypeChecking).about("What was found."),
    list("conditions", 3, kCondition).map_keys("type"),
};
constexpr Message kPolicyStatus{
    "io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicyStatus", kPolicyStatusFields};

constexpr Field kPolicyFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kPolicySpec).about("The policy."),
    object("status", 3, kPolicyStatus).about("Results of type checking."),
};
constexpr Message kPolicy{"io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicy",
                          kPolicyFields,
                          "ValidatingAdmissionPolicy validates requests with CEL expressions."};

constexpr Field kBindingSpecFields[] = {
    text("policyName", 1).required().about("The policy that is to be enforced."),
    object("paramRef", 2, kParamRef).about("Its parameters."),
    object("matchResources", 3, kMatchResources)
        .about("Subset of the policy's requests that is validated."),
    list_of("validationActions", 4, Type::kString)
        .set()
        .listed()
        .must(check_actions)
        .about("Deny, Warn, Audit."),
};
constexpr Message kBindingSpec =
    Message{"io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicyBindingSpec",
            kBindingSpecFields}
        .with_strict_rules(check_policy_name);
constexpr Field kBindingFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kBindingSpec).listed().about("What is enforced, and where."),
};
constexpr Message kBinding{"io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicyBinding",
                           kBindingFields,
                           "ValidatingAdmissionPolicyBinding puts a policy into force."};

void validations_cell(json::Node object, Wall, json::Writer& out) {
  out.value(static_cast<int64_t>(object["spec"]["validations"].size()));
}
constexpr Column kPolicyColumns[] = {
    {.name = "Validations", .cell = validations_cell, .type = "integer"},
    {.name = "ParamKind", .cell = param_kind_cell},
    kAgeColumn,
};

void check_annotations(json::Node annotations, const AdmissionTerms& terms, Errors& errors) {
  constexpr size_t kAnnotationsMax = 20;
  const std::string path = "spec.auditAnnotations";
  if (annotations.size() > kAnnotationsMax)
    errors.too_many(path, annotations.size(), kAnnotationsMax);
  size_t index = 0;
  for (const json::Node each : annotations) {
    const std::string at = item(path, index++);
    if (each["key"].string().empty()) {
      errors.required(field(at, "key"));
    } else {
      check_qualified_name(each["key"], field(at, "key"), errors);
    }
    check_admission_expression(each["valueExpression"], field(at, "valueExpression"),
                               cel::Type::kAny, terms, errors);
  }
}

void validate_policy(json::Node policy, Errors& errors) {
  const json::Node spec = policy["spec"];
  const AdmissionTerms terms = check_policy_terms(spec, errors);
  check_annotations(spec["auditAnnotations"], terms, errors);
  if (spec["validations"].size() == 0 && spec["auditAnnotations"].size() == 0)
    errors.required("spec.validations",
                    "validations or auditAnnotations must contain at least one item");
  size_t index = 0;
  for (const json::Node validation : spec["validations"]) {
    const std::string at = item("spec.validations", index++);
    check_admission_expression(validation["expression"], field(at, "expression"), cel::Type::kBool,
                               terms, errors);
    if (const json::Node made = validation["messageExpression"]; made)
      check_admission_expression(made, field(at, "messageExpression"), cel::Type::kString, terms,
                                 errors);
    const json::Node message = validation["message"];
    if (trim(message.string()).find('\n') != std::string_view::npos)
      errors.invalid(field(at, "message"), message, "message must not contain line breaks");
  }
}

void validate_binding(json::Node binding, Errors& errors) {
  const json::Node spec = binding["spec"];
  if (spec["validationActions"].size() == 0)
    errors.required("spec.validationActions", "at least one validation action is required");
  check_param_ref(spec["paramRef"], errors);
}

// The kinds that the rules name. As upstream, ten are enough for a type check.
std::vector<const Kind*> kinds_to_check(json::Node spec) {
  constexpr size_t kKindsMax = 10;
  std::vector<const Kind*> kinds;
  for (const Kind* kind : all_kinds()) {
    bool named = false;
    for (const json::Node rule : spec["matchConstraints"]["resourceRules"])
      named = named || (has_item(rule["apiGroups"], kind->group) &&
                        has_item(rule["apiVersions"], kind->version) &&
                        has_item(rule["resources"], kind->plural));
    if (named && kinds.size() < kKindsMax) kinds.push_back(kind);
  }
  return kinds;
}

// What is wrong with an expression for each of the kinds.
std::string find_misfits(json::Node spec,
                         const std::vector<const Kind*>& kinds,
                         std::string_view expression) {
  std::string wrong;
  for (const Kind* kind : kinds) {
    if (wrong.size() > kWarningMax) break;
    const Result<cel::Type> type = check_admission(
        expression, {static_cast<bool>(spec["paramKind"]), spec["variables"], kind});
    if (!type)
      wrong +=
          join({group_version(*kind), ", Kind=", kind->name, ": ", type.error().message, "\n"});
  }
  return wrong;
}

void note_types(json::Node policy, json::Node old) {
  const json::Node spec = policy["spec"];
  const int64_t before = old["metadata"]["generation"].integer();
  const json::Node status = policy.object("status");
  status.set("observedGeneration", old && json::equal(spec, old["spec"]) ? before : before + 1);
  status.remove("typeChecking");
  const json::Node found = status.object("typeChecking");
  constexpr size_t kWarningsMax = 64;
  const std::vector<const Kind*> kinds = kinds_to_check(spec);
  size_t index = 0;
  for (const json::Node validation : spec["validations"]) {
    if (found["expressionWarnings"].size() >= kWarningsMax) break;
    const std::string path = item("spec.validations", index++);
    for (const char* name : {"expression", "messageExpression"}) {
      const std::string wrong = find_misfits(spec, kinds, validation[name].string("true"));
      if (wrong.empty()) continue;
      const json::Node warning = found.array("expressionWarnings").append_object();
      warning.set("fieldRef", std::string_view(field(path, name)));
      warning.set("warning", std::string_view(wrong));
    }
  }
}

}  // namespace

constinit const Kind kValidatingAdmissionPolicy{.group = "admissionregistration.k8s.io",
                                                .version = "v1",
                                                .name = "ValidatingAdmissionPolicy",
                                                .plural = "validatingadmissionpolicies",
                                                .singular = "validatingadmissionpolicy",
                                                .categories = "api-extensions",
                                                .namespaced = false,
                                                .message = &kPolicy,
                                                .columns = kPolicyColumns,
                                                .subresources = bit(Subresource::kStatus),
                                                .has_status = true,
                                                .bumps_generation = true,
                                                .prepare = note_types,
                                                .validate = validate_policy};

constinit const Kind kValidatingAdmissionPolicyBinding{
    .group = "admissionregistration.k8s.io",
    .version = "v1",
    .name = "ValidatingAdmissionPolicyBinding",
    .plural = "validatingadmissionpolicybindings",
    .singular = "validatingadmissionpolicybinding",
    .categories = "api-extensions",
    .namespaced = false,
    .message = &kBinding,
    .columns = kPolicyBindingColumns,
    .bumps_generation = true,
    .validate = validate_binding};

}  // namespace coracle::api
