// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/crd/schema_checks.h"

#include <string>

#include "api/kinds/checks.h"
#include "base/bytes.h"

namespace coracle::api {

namespace {

// Keywords that describe structure, and what upstream says of them inside a logical junctor.
struct StructuralKeyword {
  std::string_view name;
  std::string_view detail;
};
constexpr std::string_view kMustBeEmpty = "must be empty to be structural";
constexpr std::string_view kMustBeFalse = "must be false to be structural";
constexpr std::string_view kMustBeUndefined = "must be undefined to be structural";
constexpr StructuralKeyword kStructuralKeywords[] = {
    {"type", kMustBeEmpty},
    {"title", kMustBeEmpty},
    {"description", kMustBeEmpty},
    {"default", kMustBeUndefined},
    {"nullable", kMustBeFalse},
    {"x-kubernetes-preserve-unknown-fields", kMustBeFalse},
    {"x-kubernetes-embedded-resource", kMustBeFalse},
    {"x-kubernetes-int-or-string", kMustBeFalse},
    {"x-kubernetes-list-map-keys", kMustBeEmpty},
    {"x-kubernetes-list-type", kMustBeUndefined},
    {"x-kubernetes-map-type", kMustBeUndefined},
    {"x-kubernetes-validations", kMustBeEmpty},
};

bool is_keyword_set(const StructuralKeyword& keyword, json::Node value) {
  if (keyword.detail == kMustBeUndefined) return value && !value.is_null();
  return value.boolean() || !value.string().empty() || value.first();
}

// The one place where a junctor may name types.
bool is_int_or_string(json::Node any_of) {
  return json::write(any_of) == R"([{"type":"integer"},{"type":"string"}])";
}

void check_junctors_of(json::Node schema, const std::string& path, int depth, Errors& errors);

// `depth`: 1 for the first schema of an outermost allOf, which may hold the int-or-string pattern.
void check_in_junctor(json::Node schema, const std::string& path, int depth, Errors& errors) {
  if (!schema.is_object()) return;
  for (const StructuralKeyword& keyword : kStructuralKeywords) {
    if (is_keyword_set(keyword, schema[keyword.name]))
      errors.forbidden(field(path, keyword.name), keyword.detail);
  }
  check_junctors_of(schema, path, depth, errors);
  check_in_junctor(schema["items"], field(path, "items"), 2, errors);
  for (const json::Node property : schema["properties"])
    check_in_junctor(property, entry(field(path, "properties"), property.key()), 2, errors);
}

void check_junctors_of(json::Node schema, const std::string& path, int depth, Errors& errors) {
  for (const std::string_view name : {"allOf", "anyOf", "oneOf"}) {
    if (name == "anyOf" && depth < 2 && is_int_or_string(schema[name])) continue;
    size_t index = 0;
    for (const json::Node each : schema[name]) {
      const bool first = depth == 0 && index == 0 && name == "allOf";
      check_in_junctor(each, item(field(path, name), index++), first ? 1 : 2, errors);
    }
  }
  if (schema["not"]) check_in_junctor(schema["not"], field(path, "not"), 2, errors);
}

constexpr std::string_view kListType = "x-kubernetes-list-type";
constexpr std::string_view kMapType = "x-kubernetes-map-type";
constexpr std::string_view kMapKeys = "x-kubernetes-list-map-keys";

void check_list_map_keys(json::Node schema, const std::string& path, Errors& errors) {
  const json::Node keys = schema[kMapKeys];
  const json::Node items = schema["items"];
  if (!keys.first())
    errors.required(field(path, kMapKeys), "must not be empty if x-kubernetes-list-type is map");
  if (items["type"].string() != "object")
    return errors.invalid(field(path, "items.type"), items["type"].string(),
                          "must be object if parent array's x-kubernetes-list-type is map");
  for (const json::Node key : keys) {
    const json::Node property = items["properties"][key.string()];
    const std::string at = entry(field(path, "items.properties"), key.string());
    bool always = static_cast<bool>(property["default"]);
    for (const json::Node name : items["required"])
      always = always || name.string() == key.string();
    if (!property)
      errors.invalid(field(path, kMapKeys), keys, "entries must all be names of item properties");
    else if (is_one_of(property["type"].string(), "array|object"))
      errors.invalid(field(at, "type"), property["type"],
                     "must be a scalar type if parent array's x-kubernetes-list-type is map");
    else if (!always)
      errors.required(field(at, "default"),
                      "this property is in x-kubernetes-list-map-keys, so it must have a default "
                      "or be a required property");
  }
}

// The x-kubernetes-* keywords.
void check_extensions(json::Node schema, const std::string& path, Errors& errors) {
  const std::string_view type = schema["type"].string();
  const auto check_topology = [&](std::string_view name, const char* of, const char* values) {
    if (!schema[name].is_string()) return;
    if (type != of)
      errors.invalid(field(path, "type"), type,
                     join({"must be ", of, " if ", name, " is specified"}));
    if (!is_one_of(schema[name].string(), values))
      errors.not_supported(field(path, name), schema[name], values);
  };
  check_topology(kListType, "array", "atomic|set|map");
  check_topology(kMapType, "object", "atomic|granular");
  const std::string_view list_type = schema[kListType].string();
  if (list_type == "map")
    check_list_map_keys(schema, path, errors);
  else if (schema[kMapKeys].first())
    errors.required(field(path, kListType),
                    "must be map if x-kubernetes-list-map-keys is non-empty");
  const json::Node items = schema["items"];
  if (list_type == "set" && items["type"].string() == "object" &&
      items[kMapType].string() != "atomic")
    errors.invalid(field(field(path, "items"), kMapType), items[kMapType],
                   "must be atomic as item of a list with x-kubernetes-list-type=set");
  const json::Node preserves = schema["x-kubernetes-preserve-unknown-fields"];
  if (!preserves.boolean(true))
    errors.invalid(field(path, preserves.key()), preserves, "must be true or undefined");
  if (!schema["x-kubernetes-embedded-resource"].boolean()) return;
  if (type != "object")
    errors.invalid(field(path, "type"), type,
                   "must be object if x-kubernetes-embedded-resource is true");
  if (!preserves.boolean() && !schema["properties"].first())
    errors.required(field(path, "properties"),
                    "must not be empty if x-kubernetes-embedded-resource is true without "
                    "x-kubernetes-preserve-unknown-fields");
}

void check_schema_rules(json::Node schema, const std::string& path, Errors& errors) {
  check_extensions(schema, path, errors);
  if (const json::Node value = schema["default"]; value && !value.is_null()) {
    const std::string at = field(path, "default");
    if (schema.key() != "metadata" && has_unknown_fields(schema, value))
      errors.invalid(at, value, "must not have unknown fields");
    validate_value(schema, value, at, errors);
  }
  check_junctors_of(schema, path, 0, errors);
  for (const json::Node property : schema["properties"])
    check_schema_rules(property, entry(field(path, "properties"), property.key()), errors);
  for (const std::string_view name : {"items", "additionalProperties"}) {
    if (schema[name].is_object()) check_schema_rules(schema[name], field(path, name), errors);
  }
}

}  // namespace

void check_changed_schemas(json::Node definition, json::Node old, Errors& errors) {
  size_t index = 0;
  for (const json::Node version : definition["spec"]["versions"]) {
    const std::string path = field(item("spec.versions", index++), "schema.openAPIV3Schema");
    bool stored = false;
    for (const json::Node before : old["spec"]["versions"])
      stored = stored || json::equal(before["schema"], version["schema"]);
    if (stored) continue;
    check_schema_rules(version["schema"]["openAPIV3Schema"], path, errors);
    check_rule_costs(version["schema"]["openAPIV3Schema"], path, errors);
  }
}

}  // namespace coracle::api
