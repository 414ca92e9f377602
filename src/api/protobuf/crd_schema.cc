// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/protobuf/crd_schema.h"

namespace coracle::api {

extern const Message kJsonSchemaProps;

namespace {

constexpr Field kSchemaOrArrayFields[] = {object("schema", 1, kJsonSchemaProps),
                                          list("list", 2, kJsonSchemaProps)};
constexpr Message kSchemaOrArray{"JSONSchemaPropsOrArray", kSchemaOrArrayFields};
constexpr Field kSchemaOrBoolFields[] = {boolean("allows", 1),
                                         object("schema", 2, kJsonSchemaProps)};
constexpr Message kSchemaOrBool{"JSONSchemaPropsOrBool", kSchemaOrBoolFields};
constexpr Field kSchemaOrStringsFields[] = {object("schema", 1, kJsonSchemaProps),
                                            list_of("list", 2, Type::kString)};
constexpr Message kSchemaOrStrings{"JSONSchemaPropsOrStringArray", kSchemaOrStringsFields};
constexpr Field kExternalDocsFields[] = {text("description", 1), text("url", 2)};
constexpr Message kExternalDocs{"ExternalDocumentation", kExternalDocsFields};
constexpr Field kValidationRuleFields[] = {
    text("rule", 1),   text("message", 2),   text("messageExpression", 3),
    text("reason", 4), text("fieldPath", 5), boolean("optionalOldSelf", 6),
};
constexpr Message kValidationRule{"ValidationRule", kValidationRuleFields};
constexpr Message kStatusSubresource{"CustomResourceSubresourceStatus", {}};

constexpr Field kJsonSchemaPropsFields[] = {
    text("id", 1),
    text("$schema", 2),
    text("$ref", 3),
    text("description", 4),
    text("type", 5),
    text("format", 6),
    text("title", 7),
    raw("default", 8),
    scalar("maximum", 9, Type::kDouble),
    boolean("exclusiveMaximum", 10).or_zero(),
    scalar("minimum", 11, Type::kDouble),
    boolean("exclusiveMinimum", 12).or_zero(),
    int64("maxLength", 13),
    int64("minLength", 14),
    text("pattern", 15),
    int64("maxItems", 16),
    int64("minItems", 17),
    boolean("uniqueItems", 18).or_zero(),
    scalar("multipleOf", 19, Type::kDouble),
    list_of("enum", 20, Type::kRaw),
    int64("maxProperties", 21),
    int64("minProperties", 22),
    list_of("required", 23, Type::kString),
    object("items", 24, kSchemaOrArray),
    list("allOf", 25, kJsonSchemaProps),
    list("oneOf", 26, kJsonSchemaProps),
    list("anyOf", 27, kJsonSchemaProps),
    object("not", 28, kJsonSchemaProps),
    map_to("properties", 29, kJsonSchemaProps),
    object("additionalProperties", 30, kSchemaOrBool),
    map_to("patternProperties", 31, kJsonSchemaProps),
    map_to("dependencies", 32, kSchemaOrStrings),
    object("additionalItems", 33, kSchemaOrBool),
    map_to("definitions", 34, kJsonSchemaProps),
    object("externalDocs", 35, kExternalDocs),
    raw("example", 36),
    boolean("nullable", 37).or_zero(),
    boolean("x-kubernetes-preserve-unknown-fields", 38),
    boolean("x-kubernetes-embedded-resource", 39).or_zero(),
    boolean("x-kubernetes-int-or-string", 40).or_zero(),
    list_of("x-kubernetes-list-map-keys", 41, Type::kString),
    text("x-kubernetes-list-type", 42),
    text("x-kubernetes-map-type", 43),
    list("x-kubernetes-validations", 44, kValidationRule),
};

void unwrap_value(const Message& message, json::Node value) {
  if (&message == &kJsonSchemaProps) return unwrap_schema(value);
  if (&message == &kSchemaOrBool && !value["allows"]) value.set("allows", false);
  for (const json::Node each : value["list"])
    unwrap_schema(each);
  unwrap_schema(value["schema"]);
  value.replace_with(value["list"]     ? value["list"]
                     : value["schema"] ? value["schema"]
                                       : value["allows"]);
}

}  // namespace

constinit const Message kJsonSchemaProps{"JSONSchemaProps", kJsonSchemaPropsFields};

const Message* wire_message(const Field& field) {
  if (field.type != Type::kRaw) return nullptr;
  if (field.name == "openAPIV3Schema") return &kJsonSchemaProps;
  return field.name == "status" ? &kStatusSubresource : nullptr;
}

void unwrap_schema(json::Node schema) {
  for (const json::Node value : schema) {
    const Field* keyword = kJsonSchemaProps.find(value.key());
    if (keyword == nullptr || keyword->type != Type::kObject) continue;
    if (keyword->message == &kExternalDocs || keyword->message == &kValidationRule) continue;
    if (keyword->shape == Shape::kOne) {
      unwrap_value(*keyword->message, value);
      continue;
    }
    for (const json::Node each : value)
      unwrap_value(*keyword->message, each);
  }
}

bool is_schema_union(const Message& message) {
  return &message == &kSchemaOrArray || &message == &kSchemaOrBool || &message == &kSchemaOrStrings;
}

}  // namespace coracle::api
