// SPDX-License-Identifier: GPL-2.0-or-later
// The texts are those of kubernetes pkg/apis/admissionregistration/validation.
#include "api/kinds/admissionregistration/policy_terms.h"

#include <algorithm>

#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr uint16_t kInner = 2;            // ruleWithOperations
constexpr uint16_t kInmost = 2 * 16 + 2;  // its rule

// What a list of a rule must be: * stands alone.
void check_words(json::Node list, std::string_view path, Errors& errors) {
  size_t index = 0;
  for (const json::Node each : list) {
    constexpr std::string_view kOperations = "*|CONNECT|CREATE|DELETE|UPDATE";
    const std::string_view name = path.substr(path.rfind('.') + 1);
    if (each.string() == "*" && list.size() > 1)
      errors.invalid(path, list, join({"if '*' is present, must not specify other ", name}));
    if (name == "operations" && !is_one_of(each.string(), kOperations))
      errors.not_supported(item(path, index), each, kOperations);
    ++index;
  }
}

// The members of a rule that may not be left out.
void check_rules(json::Node rules, std::string_view path, Errors& errors) {
  size_t index = 0;
  for (const json::Node rule : rules) {
    const std::string at = item(path, index++);
    for (const char* name : {"operations", "apiGroups", "apiVersions", "resources"}) {
      if (rule[name].size() == 0) errors.required(field(at, name));
    }
  }
}

void check_named_rule_with_operations(const Members& of) {
  of.check("resourceNames", check_path_segment);
}

constexpr Field kRuleFields[] = {
    list_of("resourceNames", 1, Type::kString).about("Only objects of these names."),
    list_of("operations", 1, Type::kString)
        .within(kInner)
        .must(check_words)
        .about("CREATE, UPDATE, DELETE, CONNECT or *."),
    list_of("apiGroups", 1, Type::kString).within(kInmost).must(check_words).about("Groups, or *."),
    list_of("apiVersions", 2, Type::kString)
        .within(kInmost)
        .must(check_words)
        .about("Versions, or *."),
    list_of("resources", 3, Type::kString)
        .within(kInmost)
        .about("Such as pods, pods/status or */*."),
    text("scope", 4)
        .within(kInmost)
        .otherwise("\"*\"")
        .one_of("*|Cluster|Namespaced")
        .about("Cluster, Namespaced or *."),
};
constexpr Message kNamedRule =
    Message{"io.k8s.api.admissionregistration.v1.NamedRuleWithOperations", kRuleFields}
        .with_strict_rules(check_named_rule_with_operations);

constexpr Field kMatchFields[] = {
    object("namespaceSelector", 1, kLabelSelector)
        .otherwise("{}")
        .must(check_label_selector)
        .about("Only objects in such namespaces."),
    object("objectSelector", 2, kLabelSelector)
        .otherwise("{}")
        .must(check_label_selector)
        .about("Only such objects."),
    list("resourceRules", 3, kNamedRule).must(check_rules).about("Requests that are validated."),
    list("excludeResourceRules", 4, kNamedRule)
        .must(check_rules)
        .about("Requests that are excluded."),
    text("matchPolicy", 7)
        .otherwise("\"Equivalent\"")
        .one_of("Equivalent|Exact")
        .about("Whether rules mean other versions of a resource too."),
};

constexpr Field kParamKindFields[] = {
    text("apiVersion", 1).about("Group and version of the parameters."),
    text("kind", 2).about("Kind of the parameters."),
};

constexpr Field kParamRefFields[] = {
    text("name", 1).about("Name of the parameters."),
    text("namespace", 2).about("Their namespace; if absent, that of the request."),
    object("selector", 3, kLabelSelector).about("Instead of a name."),
    text("parameterNotFoundAction", 4)
        .one_of("Allow|Deny")
        .about("Action if no parameters are found."),
};

constexpr Field kVariableFields[] = {
    text("name", 1).listed().about("Read as variables.<name>."),
    text("expression", 2).listed().about("Its value, in CEL."),
};

void param_ref_cell(json::Node object, Wall, json::Writer& out) {
  const json::Node ref = object["spec"]["paramRef"];
  const std::string_view ns = ref["namespace"].string();
  out.value(!ref              ? std::string("<unset>")
            : ref["selector"] ? std::string("*")
                              : join({ns, ns.empty() ? "" : "/", ref["name"].string()}));
}

void check_group_version(json::Node value, std::string_view path, Errors& errors) {
  const GroupVersion parts = parse_group_version(value.string());
  std::string problem = parts.group.empty() ? "" : dns1123_subdomain_problem(parts.group);
  if (problem.empty()) problem = dns1035_label_problem(parts.version);
  if (!problem.empty()) errors.invalid(path, value, problem);
}

void check_param_kind(const Members& of) {
  of.check("apiVersion", check_group_version);
  of.check("kind", check_kind_word);
}

void check_param_ref_strictly(const Members& of) {
  of.check("name", check_path_segment);
}

void check_identifier(json::Node value, std::string_view path, Errors& errors) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto is_allowed = [&](char c) {
    return is_digit(c) || c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  };
  const std::string_view name = value.string();
  if (name.empty() || is_digit(name.front()) || !std::ranges::all_of(name, is_allowed))
    errors.invalid(path, value, "must be a valid CEL identifier");
}

void check_variable(const Members& of) {
  of.check("name", check_identifier);
}

}  // namespace

constinit const Column kPolicyBindingColumns[3] = {
    text_column("PolicyName", text_at<"spec.policyName">),
    {.name = "ParamRef", .cell = param_ref_cell},
    kAgeColumn,
};

constinit const Message kMatchResources{"io.k8s.api.admissionregistration.v1.MatchResources",
                                        kMatchFields};

constinit const Message kParamKind =
    Message{"io.k8s.api.admissionregistration.v1.ParamKind", kParamKindFields}.with_strict_rules(
        check_param_kind);

constinit const Message kParamRef =
    Message{"io.k8s.api.admissionregistration.v1.ParamRef", kParamRefFields}.with_strict_rules(
        check_param_ref_strictly);

constinit const Message kPolicyVariable =
    Message{"io.k8s.api.admissionregistration.v1.Variable", kVariableFields}.with_strict_rules(
        check_variable);

void param_kind_cell(json::Node object, Wall, json::Writer& out) {
  const json::Node kind = object["spec"]["paramKind"];
  out.value(kind ? join({kind["apiVersion"].string(), "/", kind["kind"].string()}) : "<unset>");
}

// A policy in force keeps its parsed expressions, which take up to fifty times their text.
static void check_expression_totals(json::Node spec, Errors& errors) {
  constexpr size_t kSourceBytesMax = 128 * 1024;
  size_t bytes = 0;
  for (const auto& [list, most] : {std::pair("validations", size_t{1024}), {"mutations", 64}}) {
    if (spec[list].size() > most) errors.too_many(field("spec", list), spec[list].size(), most);
  }
  for (const char* list :
       {"matchConditions", "variables", "validations", "mutations", "auditAnnotations"}) {
    for (const json::Node each : spec[list]) {
      for (const json::Node source :
           {each["expression"], each["messageExpression"], each["valueExpression"],
            each["jsonPatch"]["expression"], each["applyConfiguration"]["expression"]})
        bytes += source.string().size();
    }
  }
  if (bytes > kSourceBytesMax)
    errors.forbidden("spec", "all expressions together may have at most 131072 bytes");
}

AdmissionTerms check_policy_terms(json::Node spec, Errors& errors) {
  check_expression_totals(spec, errors);
  const json::Node match = spec["matchConstraints"];
  if (!match) errors.required("spec.matchConstraints");
  if (match && match["resourceRules"].size() == 0)
    errors.required("spec.matchConstraints.resourceRules");
  for (const char* name : {"apiVersion", "kind"}) {
    if (spec["paramKind"] && spec["paramKind"][name].string().empty())
      errors.required(field("spec.paramKind", name));
  }
  AdmissionTerms terms{.params = static_cast<bool>(spec["paramKind"])};
  check_match_conditions(spec["matchConditions"], "spec.matchConditions", terms, errors);
  constexpr size_t kVariablesMax = 128;
  if (const size_t count = spec["variables"].size(); count > kVariablesMax) {
    errors.too_many("spec.variables", count, kVariablesMax);
    return terms;
  }
  terms.variables = spec["variables"];
  size_t index = 0;
  for (const json::Node variable : spec["variables"]) {
    const std::string at = item("spec.variables", index++);
    if (variable["name"].string().empty())
      errors.required(field(at, "name"), "name is not specified");
    check_admission_expression(variable["expression"], field(at, "expression"), cel::Type::kAny,
                               terms, errors);
  }
  return terms;
}

void check_param_ref(json::Node ref, Errors& errors) {
  if (!ref) return;
  if (static_cast<bool>(ref["selector"]) == !ref["name"].string().empty())
    errors.required("spec.paramRef.name", "one of name or selector must be specified");
  if (ref["parameterNotFoundAction"].string().empty())
    errors.required("spec.paramRef.parameterNotFoundAction");
}

}  // namespace coracle::api
