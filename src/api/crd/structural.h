// SPDX-License-Identifier: GPL-2.0-or-later
// Structural schemas of CustomResourceDefinitions: what they prune, fill in and refuse, as
// apiextensions-apiserver does. Rules in CEL are those of rules.h.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/schema/errors.h"
#include "json/tree.h"

namespace coracle::api {

// Rules for the schema of a definition; `path` is that of openAPIV3Schema.
void check_structural(json::Node schema, std::string_view path, Errors& errors);
// Formats that mean nothing, as sentences for Warning headers.
void warn_of_schema(json::Node schema, std::string_view path, std::string& out);
// The schema of what a path of fields means (.spec.x, .spec['a-b']); a null Node if there is none.
json::Node schema_at(json::Node schema, std::string_view path);

// Removes what the schema does not declare; the paths are told, worded as strict decoding does.
void prune_custom(json::Node schema, json::Node object, std::vector<std::string>& unknown);
void default_custom(json::Node schema, json::Node object);
// `old` is what is stored, a null Node at creation.
void validate_custom(json::Node schema, json::Node object, json::Node old, Errors& errors);

// kind, apiVersion and metadata: typed as those of every object, whatever a schema says.
inline bool is_frame(std::string_view key) {
  return key == "kind" || key == "apiVersion" || key == "metadata";
}

// `additionalProperties: false`: other members are refused, not pruned.
inline bool forbids_more_properties(json::Node schema) {
  return !schema["additionalProperties"].boolean(true);
}

// The value that a JSONPath of a printer column means: .spec.x, .status.conditions[?(@.type=="A")]
// .status, .spec.list[0]; a null Node if there is none.
json::Node at_json_path(json::Node object, std::string_view path);

}  // namespace coracle::api
