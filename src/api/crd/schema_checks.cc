// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/crd/schema_checks.h"

#include <string>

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

void check_defaults_and_junctors(json::Node schema, const std::string& path, Errors& errors) {
  if (const json::Node value = schema["default"]; value && !value.is_null()) {
    const std::string at = field(path, "default");
    if (schema.key() != "metadata" && has_unknown_fields(schema, value))
      errors.invalid(at, value, "must not have unknown fields");
    validate_value(schema, value, at, errors);
  }
  check_junctors_of(schema, path, 0, errors);
  for (const json::Node property : schema["properties"])
    check_defaults_and_junctors(property, entry(field(path, "properties"), property.key()), errors);
  for (const std::string_view name : {"items", "additionalProperties"}) {
    if (schema[name].is_object())
      check_defaults_and_junctors(schema[name], field(path, name), errors);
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
    if (!stored) check_defaults_and_junctors(version["schema"]["openAPIV3Schema"], path, errors);
  }
}

}  // namespace coracle::api
