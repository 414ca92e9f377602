// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/crd/schema_zero_values.h"

#include "api/kinds/checks.h"

namespace coracle::api {
namespace {

// The pointers of JSONSchemaProps and ValidationRule that can be "", false or empty.
constexpr std::string_view kPointers =
    "$ref|additionalItems|additionalProperties|default|example|externalDocs|items|not|"
    "x-kubernetes-list-type|x-kubernetes-map-type|x-kubernetes-preserve-unknown-fields|"
    "optionalOldSelf|reason";

bool is_empty(json::Node value) {
  if (value.is_string()) return value.string().empty();
  if (value.is_boolean()) return !value.boolean();
  return !value.is_number() && !value.first();
}

void remove_empty_members(json::Node object) {
  if (!object.is_object()) return;
  for (const json::Node member : object) {
    if (member.is_null() || (is_empty(member) && !is_one_of(member.key(), kPointers)))
      object.remove_child(member);
  }
}

void remove_from_schema(json::Node schema) {
  if (!schema.is_object()) return;
  remove_empty_members(schema);
  remove_empty_members(schema["externalDocs"]);
  for (const json::Node rule : schema["x-kubernetes-validations"])
    remove_empty_members(rule);
  for (const std::string_view name : {"properties", "allOf", "anyOf", "oneOf"}) {
    for (const json::Node each : schema[name])
      remove_from_schema(each);
  }
  for (const std::string_view name : {"items", "additionalProperties", "not"})
    remove_from_schema(schema[name]);
}

}  // namespace

void remove_schema_zero_values(json::Node definition, json::Node old) {
  for (const json::Node version : definition["spec"]["versions"]) {
    bool stored = false;
    for (const json::Node before : old["spec"]["versions"])
      stored = stored || json::equal(before["schema"], version["schema"]);
    if (!stored) remove_from_schema(version["schema"]["openAPIV3Schema"]);
  }
}

}  // namespace coracle::api
