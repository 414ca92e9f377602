// SPDX-License-Identifier: GPL-2.0-or-later
// Client rules for admission policies, aggregated APIs and CustomResourceDefinitions.
#include <algorithm>

#include "api/kinds/checks.h"
#include "api/kinds/client_rules/members.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

void check_resource_word(json::Node name, std::string_view path, Errors& errors) {
  const std::string problem = dns1035_label_problem(name.string());
  if (!problem.empty()) errors.invalid(path, name, problem);
}

void check_kind_word(json::Node name, std::string_view path, Errors& errors) {
  const std::string problem = dns1035_label_problem(lower_case(name.string()));
  if (!problem.empty())
    errors.invalid(path, name, "may have mixed case, but should otherwise match: " + problem);
}

void check_group_version(json::Node value, std::string_view path, Errors& errors) {
  const GroupVersion parts = parse_group_version(value.string());
  std::string problem = parts.group.empty() ? "" : dns1123_subdomain_problem(parts.group);
  if (problem.empty()) problem = dns1035_label_problem(parts.version);
  if (!problem.empty()) errors.invalid(path, value, problem);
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

// The accepted names in a status are empty until there are some.
void check_definition_names(const Members& names) {
  for (const std::string_view name : {"plural", "singular", "shortNames", "categories"}) {
    if (says_something(names[name])) names.check(name, check_resource_word);
  }
  for (const std::string_view name : {"kind", "listKind"}) {
    if (says_something(names[name])) names.check(name, check_kind_word);
  }
}

void check_optional_old_self(const Members& schema) {
  size_t index = 0;
  for (const json::Node each : schema["x-kubernetes-validations"]) {
    if (each["optionalOldSelf"] && each["rule"].string().find("oldSelf") == std::string_view::npos)
      schema.item_of("x-kubernetes-validations", index, each)
          .invalid("optionalOldSelf", "may not be set if oldSelf is not used in rule");
    ++index;
  }
  for (const json::Node each : schema["properties"])
    check_optional_old_self(schema.entry_of("properties", each));
  for (const std::string_view name : {"items", "additionalProperties"}) {
    if (schema[name].is_object()) check_optional_old_self(schema.below(name));
  }
}

void check_definition_version(const Members& version) {
  if (version["deprecationWarning"] && !version["deprecated"].boolean())
    version.invalid("deprecationWarning", "can only be set for deprecated versions");
  const Members root = version.below("schema").below("openAPIV3Schema");
  check_optional_old_self(root);
  if (!version["subresources"]["status"]) return;
  // The status is validated by itself, which these would make impossible.
  for (const std::string_view name : {"allOf", "anyOf", "oneOf", "not", "enum", "minProperties",
                                      "maxProperties", "additionalProperties"}) {
    root.forbid(name, "not allowed at the root of the schema if the status subresource is enabled");
  }
}

void check_selector_path(const Members& scale) {
  const std::string_view path = scale["labelSelectorPath"].string();
  if (!path.empty() && !path.starts_with(".spec.") && !path.starts_with(".status."))
    scale.invalid("labelSelectorPath", "should be a json path under either .spec or .status");
}

void check_policy_name(const Members& binding) {
  binding.check("policyName", check_subdomain_name);
}

constexpr TypeRule kExtensionRules[] = {
    {"ServiceReference", [](const Members& of) { of.check("port", is_port); }},
    {"NamedRuleWithOperations",
     [](const Members& of) { of.check("resourceNames", check_path_segment); }},
    {"ParamKind",
     [](const Members& of) {
       of.check("apiVersion", check_group_version);
       of.check("kind", check_kind_word);
     }},
    {"ParamRef", [](const Members& of) { of.check("name", check_path_segment); }},
    {"Variable", [](const Members& of) { of.check("name", check_identifier); }},
    {"ExpressionWarning", [](const Members& of) { of.require("fieldRef|warning"); }},
    {"ValidatingAdmissionPolicyBindingSpec", check_policy_name},
    {"MutatingAdmissionPolicyBindingSpec", check_policy_name},
    {"APIServiceCondition",
     [](const Members& of) {
       of.require("status");
       of.one_of("status", "True|False|Unknown");
     }},
    {"CustomResourceDefinitionNames", check_definition_names},
    {"CustomResourceDefinitionVersion", check_definition_version},
    {"CustomResourceSubresourceScale", check_selector_path},
    {"CustomResourceColumnDefinition",
     [](const Members& of) {
       of.one_of("format", "byte|date|date-time|double|float|int32|int64|password");
     }},
};

}  // namespace

std::span<const TypeRule> extension_rules() {
  return kExtensionRules;
}

}  // namespace coracle::api
